/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import static dev.quorate.api.storage.contract.NumberedBatches.BUCKETS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.storage.CommitSettings;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.waiting.Conditions;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The lock with the real C library, and in a JVM that denies native access. */
@EnabledOnOs(OS.LINUX)
final class FlockTest {
    private static final int O_CLOEXEC = 0x8_0000;

    private final Flock flock = Objects.requireNonNull(Host.CURRENT.flock(), Host.CURRENT.flockProblem());

    @TempDir
    private Path directory;

    private Path file;

    @BeforeEach
    void copyAFileOfEtcd() throws IOException {
        file = directory.resolve(BboltEngine.FILE);
        try (InputStream packed = Objects.requireNonNull(getClass().getResourceAsStream("etcd-3.7.1.snapshot.gz"));
                InputStream bytes = new GZIPInputStream(packed)) {
            Files.copy(bytes, file);
        }
    }

    private boolean anotherProgramLocks(String mode) throws IOException, InterruptedException {
        ProcessBuilder program = new ProcessBuilder("flock", "--nonblock", mode, file.toString(), "true");
        return Conditions.killedAfterLimit(program.start()).waitFor() == 0;
    }

    @Test
    void excludesOtherProgramsUntilItIsClosed() throws IOException, InterruptedException {
        try (Closeable _ = flock.acquire(file, false)) {
            assertThat(anotherProgramLocks("--shared")).isFalse();
            assertThatThrownBy(() -> flock.acquire(file, true)).isInstanceOf(Disk.FileInUseException.class);
        }
        try (Closeable _ = flock.acquire(file, true)) {
            assertThat(anotherProgramLocks("--shared")).isTrue();
            assertThat(anotherProgramLocks("--exclusive")).isFalse();
        }
        assertThat(anotherProgramLocks("--exclusive")).isTrue();
    }

    @Test
    void locksAndUnlocksOnAnInterruptedThread() throws IOException, InterruptedException {
        Thread.currentThread().interrupt();
        try (Closeable _ = flock.acquire(file, false)) {
            assertThat(Thread.interrupted()).isTrue();
            assertThat(anotherProgramLocks("--shared")).isFalse();
            Thread.currentThread().interrupt();
        } finally {
            Thread.interrupted();
        }
        assertThat(anotherProgramLocks("--exclusive")).isTrue();
    }

    @Test
    void keepsItsDescriptorFromChildProcesses() throws IOException {
        Libc libc = new Libc();
        int descriptor = libc.open(file.toString(), Flock.READ_ONLY);
        List<String> description = Files.readAllLines(Path.of("/proc/self/fdinfo/" + descriptor));
        libc.close(descriptor);

        assertThat(description)
                .filteredOn(line -> line.startsWith("flags:"))
                .singleElement()
                .matches(line -> (Integer.parseInt(line.replaceAll("\\D", ""), 8) & O_CLOEXEC) != 0);
    }

    @Test
    void namesTheErrorOfTheSystem() {
        assertThatThrownBy(() -> flock.acquire(directory.resolve("missing"), false))
                .hasMessage("it cannot be locked: No such file or directory");
    }

    @Test
    @Tag("slow")
    void locksASeparateFileIfTheJvmDeniesNativeAccess() throws IOException, InterruptedException {
        assertThat(openInNewJvm("--enable-native-access=java.logging"))
                .contains(
                        "etcd wrote it last",
                        "the JVM denies native access; allow it with --enable-native-access=ALL-UNNAMED",
                        "-D" + LocalDisk.ETCD_STOPPED + "=true")
                .doesNotContain("Exception");

        assertThat(openInNewJvm("-D" + LocalDisk.ETCD_STOPPED + "=true")).isEqualTo("opened");
        assertThat(directory.resolve("db.lock")).exists();
    }

    @Test
    @Tag("slow")
    void needsOnlyTheOptionThatTheMessageNames() throws IOException, InterruptedException {
        assertThat(openInNewJvm("--enable-native-access=ALL-UNNAMED")).isEqualTo("opened");
        assertThat(directory.resolve("db.lock")).doesNotExist();
    }

    /** Runs {@link Opener} in a JVM that denies native access unless the option allows it, and returns its output. */
    private String openInNewJvm(String option) throws IOException, InterruptedException {
        Process jvm = Conditions.killedAfterLimit(new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "--illegal-native-access=deny",
                        option,
                        "-cp",
                        System.getProperty("java.class.path"),
                        Opener.class.getName(),
                        directory.toString())
                .redirectErrorStream(true)
                .start());
        String output = new String(jvm.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(jvm.waitFor()).as(output).isZero();
        return output.strip();
    }

    /** Opens the store in a directory, and prints the outcome. */
    static final class Opener {
        private Opener() {}

        public static void main(String[] arguments) {
            BboltSettings settings = BboltSettings.of(CommitSettings.DEFAULTS);
            Path directory = Path.of(arguments[0]);
            try (BboltEngine _ =
                    BboltEngine.open(new LocalDisk(true), directory, BUCKETS, settings, CommitPhases.unmeasured())) {
                System.out.println("opened");
            } catch (StorageException e) {
                System.out.println(e.getMessage());
            }
        }
    }
}
