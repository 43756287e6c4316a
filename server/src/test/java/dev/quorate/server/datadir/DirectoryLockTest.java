/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.files.DurableFiles;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.server.offline.MemberImport;
import dev.quorate.server.offline.StoppedMember;
import dev.quorate.server.offline.StoreConversion;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** This JVM reads the files that it has locked, and so loses its POSIX locks. A second process tries to get in. */
@Tag("slow")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DirectoryLockTest {
    private static final int REFUSED = 7;

    @TempDir
    Path folder;

    private Path data;

    @BeforeEach
    void name() {
        data = folder.resolve("data");
    }

    /** Takes a directory and actions. Ends with 0 at the first action that gets in. */
    static final class Contender {
        private Contender() {}

        public static void main(String[] arguments) throws IOException {
            for (String action : List.of(arguments).subList(1, arguments.length)) {
                try {
                    if (enters(Path.of(arguments[0]), action)) {
                        Runtime.getRuntime().halt(0);
                    }
                } catch (BootException e) {
                    if (!e.isInUse()) {
                        throw e;
                    }
                }
            }
            Runtime.getRuntime().halt(REFUSED);
        }

        private static boolean enters(Path data, String action) throws IOException {
            switch (action) {
                case "open" -> DataDir.open(data, null);
                case "read" -> DataDir.openReadOnly(data, null);
                case "share-log" -> DataDir.open(data.resolveSibling("other"), data.resolve("member/wal"));
                case "inspect" -> StoppedMember.openReadOnly(data, null);
                case "change" -> StoppedMember.open(data);
                case "convert" -> StoreConversion.run(data, "h2", bytes -> {});
                case "import" -> MemberImport.create(data, "h2", 1);
                case "instance" -> new InstanceDir(data).acquire(new DirectoryLock());
                case "migrate" -> {
                    return !DataDir.isLogInUse(data.resolve("member/wal"));
                }
                case "posix" -> {
                    return FileChannel.open(data.resolve("member/LOCK"), StandardOpenOption.WRITE)
                                    .tryLock()
                            != null;
                }
                default -> throw new IllegalArgumentException(action);
            }
            return true;
        }
    }

    private static List<String> contender(Path data, String... actions) {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                classPath(),
                Contender.class.getName(),
                data.toString()));
        command.addAll(List.of(actions));
        return command;
    }

    private static String classPath() {
        String modules = System.getProperty("jdk.module.path");
        return System.getProperty("java.class.path") + (modules == null ? "" : File.pathSeparator + modules);
    }

    private static int run(List<String> command) throws IOException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        int status = process.onExit().join().exitValue();
        assertThat(status).as(output).isIn(0, REFUSED);
        return status;
    }

    private static boolean admits(Path data, String... actions) throws IOException {
        return run(contender(data, actions)) == 0;
    }

    private List<Path> files() throws IOException {
        try (Stream<Path> files = Files.walk(data)) {
            return files.filter(Files::isRegularFile).toList();
        }
    }

    private List<Path> records() throws IOException {
        return files().stream()
                .filter(file -> file.toString().contains(".owner-"))
                .toList();
    }

    private void readAllFiles() throws IOException {
        for (Path file : files()) {
            Files.copy(file, OutputStream.nullOutputStream());
        }
    }

    @Test
    void refusesMembersAndOfflineCommandsUntilItIsClosed() throws IOException {
        EmbeddedMember member = EmbeddedMember.on(data).start();
        try (member) {
            readAllFiles();
            assertThat(admits(data, "posix")).as("the POSIX lock is lost").isTrue();
            for (String action :
                    List.of("open", "read", "share-log", "inspect", "change", "convert", "import", "migrate")) {
                assertThat(admits(data, action)).as(action).isFalse();
            }
        }
        assertThat(records()).isEmpty();
        assertThat(admits(data, "change")).isTrue();
    }

    @Test
    void refusesASecondInstance() throws IOException {
        try (DirectoryLock lock = new DirectoryLock()) {
            new InstanceDir(data).acquire(lock);
            Path store = Files.createFile(data.resolve("instance/scratch/store/db"));
            readAllFiles();
            assertThat(admits(data, "instance")).isFalse();
            assertThat(store).exists();
        }
        assertThat(admits(data, "instance")).isTrue();
    }

    @Test
    void admitsACopyEvenInThePlaceOfTheOriginal() throws IOException {
        Path copy = folder.resolve("copy");
        Path backup = folder.resolve("backup");
        Path links = folder.resolve("links");
        try (DirectoryLock lock = new DirectoryLock()) {
            DataDir.open(data, null, lock).close();
            run(List.of("cp", "-a", data.toString(), copy.toString()));
            run(List.of("cp", "-a", data.toString(), backup.toString()));
            run(List.of("cp", "-al", data.toString(), links.toString()));
            readAllFiles();
            assertThat(admits(copy, "open")).isTrue();
            assertThat(admits(links, "open")).as("hard links share the files").isFalse();
        }
        List<String> restore = List.of("cp", "-a", backup + "/.", data.toString());
        run(restore);
        assertThat(records()).hasSize(2);
        DataDir.open(data, null).close();
        run(restore);
        assertThat(admits(data, "open")).isTrue();
    }

    @Test
    void admitsTheSuccessorOfAZombie() throws IOException {
        List<String> command = new ArrayList<>(List.of("sh", "-c", "\"$@\" & exec cat >/dev/null 2>&1", "-"));
        command.addAll(contender(data, "open"));
        Process parent = new ProcessBuilder(command).redirectErrorStream(true).start(); // never reaps its child
        try (InputStream output = parent.getInputStream()) {
            output.readAllBytes();
            List<Path> left = records();
            assertThat(parent.children()).hasSize(1);

            DataDir.openReadOnly(data, null).close();
            assertThat(records()).hasSize(2).isEqualTo(left);
            DataDir.open(data, null).close();
            assertThat(records()).isEmpty();
        } finally {
            parent.destroyForcibly();
        }
    }

    @Test
    void admitsASecondClassLoaderOnlyAfterClose() throws Exception {
        List<URL> urls = new ArrayList<>();
        for (String entry : classPath().split(File.pathSeparator, -1)) {
            urls.add(Path.of(entry).toUri().toURL());
        }
        try (URLClassLoader loader =
                new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
            Method open = loader.loadClass(DataDir.class.getName()).getMethod("open", Path.class, Path.class);
            try (DirectoryLock lock = new DirectoryLock()) {
                DataDir.open(data, null, lock).close();
                assertThatThrownBy(() -> open.invoke(null, data, null)).cause().hasMessageContaining("is in use");
                assertThat(admits(data, "posix")).isFalse();
            }
            ((AutoCloseable) open.invoke(null, data, null)).close();
        }
    }

    @Test
    void aMemberIsReplacedOnlyUnderTheLock() throws IOException {
        DataDir.open(DataDir.newMember(data), null).close();
        try (DataDir running = DataDir.open(data, null)) {
            readAllFiles();
            assertThatThrownBy(() -> DataDir.replaceMember(data, data.resolve("member/wal"), ""))
                    .hasMessageContaining("is in use");
            assertThat(running.problems()).isEmpty();
            assertThat(DataDir.keptMember(data)).doesNotExist();
            assertThat(data.resolve("moving.lock")).doesNotExist();
        }
        DataDir.replaceMember(data, data.resolve("member/wal"), "");
        assertThat(DataDir.keptMember(data)).exists();
    }

    @Test
    void staysLockedBetweenMembersAndWhileTheMemberMoves() throws IOException {
        DirectoryLock lock = new DirectoryLock();
        try (lock) {
            DataDir.open(data, null, lock).close();
            DataDir.open(data, null, lock).close();
            assertThat(admits(data, "open", "posix")).isFalse();
            lock.whileMoving(data, () -> {
                DurableFiles.replace(data.resolve("member"), data.resolve("aside"));
                readAllFiles();
                assertThat(admits(data, "open", "read")).isFalse();
                assertThat(data.resolve("member")).doesNotExist();
                DataDir.open(data, null, lock).close();
            });
            assertThat(admits(data, "open", "posix")).isFalse();
        }
        assertThat(records()).isEmpty();
        assertThat(data.resolve("moving.lock")).doesNotExist();
        assertThatThrownBy(() -> DataDir.open(data, null, lock)).hasMessageContaining("was closed");
        assertThat(admits(data, "open")).isTrue();
    }
}
