/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.harness;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** New control group, version 1 or 2, with a memory limit. Requires root. */
public final class ControlGroup implements AutoCloseable {
    private final Path group;

    /** Creates the group, or fails if the system does not permit that. */
    public ControlGroup(long limitBytes) throws IOException {
        boolean version1 = Files.isDirectory(Path.of("/sys/fs/cgroup/memory"));
        String own = Files.readAllLines(Path.of("/proc/self/cgroup")).stream()
                .filter(line -> line.contains(version1 ? ":memory:" : "0::"))
                .map(line -> line.substring(line.lastIndexOf(':') + 2))
                .findFirst()
                .orElse("");
        Path root = Path.of(version1 ? "/sys/fs/cgroup/memory" : "/sys/fs/cgroup");
        group = root.resolve(version1 ? own : "")
                .resolve("quorate-" + ProcessHandle.current().pid());
        Files.createDirectory(group);
        try {
            Files.writeString(
                    group.resolve(version1 ? "memory.limit_in_bytes" : "memory.max"), String.valueOf(limitBytes));
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    /** Returns a command that runs the given one in this group. */
    public List<String> run(List<String> command) {
        List<String> wrapped = new ArrayList<>(
                List.of("sh", "-c", "echo $$ > " + group.resolve("cgroup.procs") + " && exec \"$@\"", "sh"));
        wrapped.addAll(command);
        return wrapped;
    }

    /** Removes the group. Its processes must have ended. */
    @Override
    public void close() throws IOException {
        Files.deleteIfExists(group);
    }
}
