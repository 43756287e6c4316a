/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.cluster;

import java.io.File;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Names an unfinished file {@code FILE.PID-RANDOM.part}. Runs in two containers may have the same process ID. */
final class PartFiles {
    private PartFiles() {}

    /** Returns an unused name. Deletes what killed runs have left if it can, so that they do not fill the disk. */
    static Path next(Path file) {
        long self = ProcessHandle.current().pid();
        Pattern names = Pattern.compile(Pattern.quote(file.getFileName() + ".") + "(\\d{1,10})-\\p{XDigit}+\\.part");
        File[] siblings = file.toAbsolutePath().resolveSibling(".").toFile().listFiles();
        for (File sibling : Objects.requireNonNullElse(siblings, new File[0])) {
            Matcher name = names.matcher(sibling.getName());
            if (name.matches()) {
                long owner = Long.parseLong(name.group(1));
                if (owner == self || ProcessHandle.of(owner).isEmpty()) {
                    var _ = sibling.delete();
                }
            }
        }
        return Path.of(file + "." + self + "-" + Integer.toHexString(new SecureRandom().nextInt()) + ".part");
    }
}
