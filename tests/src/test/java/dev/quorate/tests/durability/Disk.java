/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.durability;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.harness.Member;
import dev.quorate.tests.harness.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Disk of one data directory, which a test can fill. It is a tmpfs in a mount namespace of its own. Where the machine
 * permits none, a limit on the size of files stands for the full disk.
 */
final class Disk implements AutoCloseable {
    private static final String SIZE = "1g";
    private static final String FILE_LIMIT = "--fsize=" + (1 << 20); // leaves room for the output of the member

    private final Path data;
    private final List<String> enter = new ArrayList<>();
    private @Nullable Process namespace;
    private boolean full;

    Disk(Path data) throws IOException {
        this.data = Files.createDirectories(data);
        if (!mount("-m")) {
            mount("-Urm");
        }
    }

    /** The namespace ends with the standard input of its process, and thus also with a killed test. */
    private boolean mount(String namespaces) throws IOException {
        String script = "mount -t tmpfs -o size=" + SIZE + ",mode=700 tmpfs \"$0\" && echo && exec cat";
        Process holder = new ProcessBuilder("unshare", namespaces, "sh", "-c", script, data.toString())
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        if (holder.getInputStream().read() < 0) {
            return false;
        }
        namespace = holder;
        enter.addAll(List.of("nsenter", "--target=" + holder.pid(), "--mount"));
        if (namespaces.contains("U")) {
            enter.addAll(List.of("--user", "--preserve-credentials"));
        }
        return true;
    }

    boolean isMounted() {
        return namespace != null;
    }

    /** Returns the data directory as the test reaches it. */
    Path files() {
        return namespace == null ? data : Path.of("/proc/" + namespace.pid() + "/root" + data);
    }

    /** Returns the words before a command that uses this disk. */
    List<String> commandPrefix() {
        return full && !isMounted() ? List.of("prlimit", FILE_LIMIT) : enter;
    }

    /** Returns the pattern of the message with which a member ends on this disk when it is full. */
    String failure() {
        return isMounted() ? "(?i)no space left on device.*free space" : "File too large";
    }

    /** Leaves no free space to the running member and to later starts. */
    void fill(Member member) throws IOException, InterruptedException {
        full = true;
        if (isMounted()) { // fails if the member has written more meanwhile
            String used = "$(df --output=used -B1 \"$0\" | tail -n 1 | tr -d ' ')";
            Conditions.retry("a full disk", () -> resize(used), result -> result.exitCode() == 0);
        } else {
            long pid = member.process().handle().pid();
            assertSucceeded(Program.run(List.of("prlimit", "--pid=" + pid, FILE_LIMIT)));
        }
    }

    /** Frees space for later starts. */
    void free() throws IOException, InterruptedException {
        full = false;
        if (isMounted()) {
            assertSucceeded(resize(SIZE));
        }
    }

    private Program resize(String size) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(enter);
        command.addAll(List.of(
                "sh", "-c", "mount --options-mode=ignore -o remount,size=" + size + " \"$0\"", data.toString()));
        return Program.run(command);
    }

    private static void assertSucceeded(Program program) {
        assertThat(program.exitCode()).as(program.err()).isZero();
    }

    @Override
    public void close() {
        if (namespace != null) {
            namespace.destroyForcibly();
        }
    }
}
