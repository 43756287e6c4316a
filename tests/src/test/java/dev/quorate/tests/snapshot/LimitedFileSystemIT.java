/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Quorate;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A backup and its restore on a file system that has no hard links and reports no size. */
@EnabledOnOs(OS.LINUX)
@Tag("extended")
class LimitedFileSystemIT {
    /** Links fail with EPERM, and a volume has a block size but no blocks. It needs no headers. */
    private static final String STAND_IN = """
            int *__errno_location(void);
            int link(void) { *__errno_location() = 1; return -1; }
            int linkat(void) { return link(); }
            int statvfs(const char *path, long *fields) {
                for (int i = 0; i < 11; i++) fields[i] = i < 2 ? 4096 : 0;
                return 0;
            }
            int statvfs64(const char *path, long *fields) { return statvfs(path, fields); }
            """;

    @TempDir
    Path work;

    @ParameterizedTest
    @ValueSource(strings = {"rocksdb", "h2", "bbolt"})
    void writesAndRestoresABackup(String engine) throws IOException, InterruptedException {
        Map<String, String> preload = Map.of("LD_PRELOAD", compileStandIn().toString());
        Path backups = work.resolve("backups");
        ServerCommand first = ServerCommand.quorate(Files.createDirectory(work.resolve("first")))
                .process(process -> process.environment().putAll(preload))
                .flags("--storage=" + engine);
        try (ServerProcess server = first.start();
                Quorate store = Quorate.open("http://" + server.endpoint())) {
            store.put("key", "value");
        }
        try (ServerProcess server =
                first.flags("--backup-dir=" + backups, "--backup-interval=1s").start()) {
            server.awaitLine("saved a backup");
        }

        Path second = Files.createDirectory(work.resolve("second"));
        Program restore = Program.run(
                List.of(
                        TestPrograms.quorate().resolveSibling("etcdutl").toString(),
                        "snapshot",
                        "restore",
                        list(backups).stream()
                                .filter(file -> file.endsWith(".db"))
                                .findFirst()
                                .orElseThrow(),
                        "--data-dir=" + second.resolve("data"),
                        "--storage=" + engine),
                preload);

        assertThat(restore.exitCode()).as("%s", restore).isZero();
        assertThat(list(second)).noneMatch(file -> file.endsWith("loading.tmp"));
        try (ServerProcess server = ServerCommand.quorate(second)
                        .process(process -> process.environment().putAll(preload))
                        .start();
                Quorate store = Quorate.open("http://" + server.endpoint())) {
            assertThat(store.get("key").orElseThrow().text()).isEqualTo("value");
        }
    }

    private static List<String> list(Path folder) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            return files.filter(Files::isRegularFile).map(Path::toString).toList();
        }
    }

    private Path compileStandIn() throws IOException, InterruptedException {
        TestPrograms.skipWithout("cc");
        Path source = Files.writeString(work.resolve("limited.c"), STAND_IN);
        Path library = work.resolve("limited.so");
        Program cc = Program.run(
                List.of("cc", "-shared", "-fPIC", "-nostdlib", "-o", library.toString(), source.toString()));
        assertThat(cc.exitCode()).as("%s", cc).isZero();
        return library;
    }
}
