/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.backup;

import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.text.FailureText;
import java.io.IOException;
import java.nio.file.AccessMode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Set;
import java.util.stream.Collectors;
import org.apiguardian.api.API;

/** Looks for backups that an empty cluster would supersede. */
@API(status = API.Status.INTERNAL)
public final class ExistingBackups {
    private ExistingBackups() {}

    /**
     * Describes the newest backup that has a member at one of these peer URLs, whatever their scheme. A backup or a
     * directory that cannot be read counts too. Blocks.
     *
     * @return a phrase that begins with a verb; empty if there is no such backup
     */
    public static String describe(Path folder, SnapshotFormat format, Collection<String> peerUrls) {
        Path reading = folder;
        try {
            checkReadable(folder);
            for (Path backup : BackupRetention.newestFirst(folder)) {
                reading = backup;
                if (belongs(backup, format, peerUrls)) {
                    return "has the backup " + backup;
                }
            }
            return "";
        } catch (IOException | RuntimeException e) {
            return "cannot read " + reading + " to look for a backup (" + FailureText.of(e) + ")";
        }
    }

    static void checkReadable(Path folder) throws IOException {
        if (!Files.notExists(folder)) {
            folder.getFileSystem().provider().checkAccess(folder, AccessMode.READ, AccessMode.EXECUTE);
        }
    }

    static boolean belongs(Path backup, SnapshotFormat format, Collection<String> peerUrls) {
        Set<String> addresses = peerUrls.stream().map(ExistingBackups::address).collect(Collectors.toSet());
        try (SnapshotFile file = format.openUnverified(backup)) {
            return BackupContent.peerUrls(file).stream().anyMatch(url -> addresses.contains(address(url)));
        }
    }

    private static String address(String url) {
        return url.substring(url.indexOf(':') + 1);
    }
}
