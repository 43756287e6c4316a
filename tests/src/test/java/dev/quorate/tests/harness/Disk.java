/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.harness;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.waiting.Conditions;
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
public final class Disk implements AutoCloseable {
    private static final String FILE_LIMIT = "--fsize=" + (1 << 20); // leaves room for the output of the member

    private final Path data;
    private final String capacity;
    private final List<String> enter = new ArrayList<>();
    private @Nullable Process namespace;
    private boolean full;

    public Disk(Path data) throws IOException {
        this(data, 1);
    }

    /** Creates a disk of any size. Only its content takes memory. */
    public Disk(Path data, int gibibytes) throws IOException {
        this.capacity = gibibytes + "g";
        this.data = Files.createDirectories(data);
        if (!mount("-m")) {
            mount("-Urm");
        }
    }

    /** The namespace ends with the standard input of its process, and thus also with a killed test. */
    private boolean mount(String namespaces) throws IOException {
        String script = "mount -t tmpfs -o size=" + capacity + ",mode=700 tmpfs \"$0\" && echo && exec cat";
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

    public boolean isMounted() {
        return namespace != null;
    }

    /** Returns the data directory as the test reaches it. */
    public Path files() {
        return namespace == null ? data : Path.of("/proc/" + namespace.pid() + "/root" + data);
    }

    /** Returns the words before a command that uses this disk. */
    public List<String> commandPrefix() {
        return full && !isMounted() ? List.of("prlimit", FILE_LIMIT) : enter;
    }

    /** Returns the pattern of the message with which a member ends on this disk when it is full. */
    public String failure() {
        return isMounted() ? "(?i)no space left on device.*free space" : "File too large";
    }

    /** Leaves no free space to the running member and to later starts. */
    public void fill(Member member) throws IOException, InterruptedException {
        full = true;
        if (isMounted()) {
            fill();
        } else {
            long pid = member.process().handle().pid();
            assertSucceeded(Program.run(List.of("prlimit", "--pid=" + pid, FILE_LIMIT)));
        }
    }

    /** Shrinks a mounted disk to its content. */
    public void fill() {
        String used = "$(df --output=used -B1 \"$0\" | tail -n 1 | tr -d ' ' | sed 's/^0$/1/')"; // 0 means no limit
        Conditions.retry(
                "a full disk", () -> resize(used), result -> result.exitCode() == 0); // fails after a new write
    }

    /** Frees space for later starts. */
    public void free() throws IOException, InterruptedException {
        full = false;
        if (isMounted()) {
            assertSucceeded(resize(capacity));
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
