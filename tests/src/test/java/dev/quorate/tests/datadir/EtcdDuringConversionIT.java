/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.datadir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.storage.EngineContext;
import dev.quorate.api.testing.ObservedFiles;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.migrate.Migration;
import dev.quorate.schema.Buckets;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.datadir.StorageEngines;
import dev.quorate.server.datadir.StoreFolders;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.server.offline.StoppedMember;
import dev.quorate.server.offline.StoreConversion;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Real etcd starts before each file operation of a command that replaces the store, or after a kill there. It must
 * exit, or keep its writes. The command is held until etcd has exited, serves, or waits for the lock of the store. etcd
 * takes a Raft snapshot after its writes, so that the WAL does not make up for a lost store.
 */
@Timeout(900)
@Tag("extended")
@EnabledOnOs(OS.LINUX)
class EtcdDuringConversionIT {
    private static final int WRITES = 12;

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @TempDir
    Path work;

    private Path data;
    private Path program;
    private @Nullable ServerProcess etcd;
    private long oldKeys;
    private int served;
    private int exited;

    @BeforeEach
    void findEtcd() throws IOException {
        data = work.toRealPath().resolve("data");
        program = TestPrograms.etcdProgramOrSkip("etcd");
    }

    @AfterEach
    void killEtcd() {
        if (etcd != null) {
            etcd.kill();
            etcd = null;
        }
    }

    @ParameterizedTest(name = "from {0} to {1}, at startup: {2}")
    @CsvSource({"bbolt,h2,false", "h2,bbolt,false", "bbolt,h2,true", "h2,bbolt,true"})
    void startsDuringAConversion(String source, String target, boolean atStartup) throws IOException {
        create(source);
        startAtEachStep(conversion(target, atStartup), () -> isConverted(target), true);
        assertThat(exited).isGreaterThan(5);
    }

    @ParameterizedTest(name = "from {0} to {1}, at startup: {2}")
    @CsvSource({"bbolt,h2,false", "h2,bbolt,false", "bbolt,h2,true", "h2,bbolt,true"})
    void startsAfterAKilledConversion(String source, String target, boolean atStartup) throws IOException {
        create(source);
        Interruptions states = Interruptions.until(() -> isConverted(target), data, conversion(target, atStartup));
        states.forEach(files -> requireKeys(writeIfServing(spawn()), true));
        assertThat(served).isGreaterThan(2);
        assertThat(exited).isPositive();
    }

    @Test
    void exitsOnAStoreThatHasAnotherName() throws IOException {
        create("bbolt");
        Path backup = Files.createLink(work.resolve("backup"), data.resolve("member/snap/db"));
        StoreConversion.run(data, "h2", bytes -> {
            if (etcd == null) {
                assertThat(catchThrowable(() -> awaitProgress(spawn()))).isNull();
            }
        });

        assertThat(writeIfServing(etcd)).isFalse();
        assertThat(Files.size(backup)).isGreaterThan(10_000);
        requireKeys(false, true);
    }

    @Test
    void startsWhileItsStoreIsSetAside() throws IOException {
        create("h2");
        StorageEngines.named("bbolt")
                .open(data.resolve("member/snap"), Buckets.ALL)
                .close();
        startAtEachStep(conversion("h2", false), () -> false, true);
        assertThat(exited).isPositive();
    }

    @Test
    void startsDuringADefragmentation() throws IOException {
        create("bbolt");
        startAtEachStep(
                files -> {
                    try (StoppedMember member = StoppedMember.open(files)) {
                        member.defragment();
                    }
                },
                () -> false,
                true);
        assertThat(exited).isPositive();
    }

    /** Between the two renames, etcd finds no member, and bootstraps an empty one. */
    @Test
    void startsDuringAMigration() throws IOException {
        program = TestPrograms.etcdOrSkip("3.5");
        assertThat(writeIfServing(spawn(), "old/")).isTrue();
        startAtEachStep(
                files -> Migration.of(files, EngineContext.STOPPED_CLOCK).run(keys -> {}), () -> false, false);
        assertThat(exited).isPositive();
    }

    @Test
    void runsAndStopsDuringAMigration() throws IOException {
        program = TestPrograms.etcdOrSkip("3.5");
        assertThat(writeIfServing(spawn(), "old/")).isTrue();
        Path observed = ObservedFiles.of(data, (operation, paths) -> {
            if (served == 1 && paths.get(0).endsWith("moving.lock")) {
                assertThat(writeIfServing(spawn())).isTrue();
            }
        });
        Migration migration = Migration.of(observed, EngineContext.STOPPED_CLOCK);

        assertThat(catchThrowable(() -> migration.run(keys -> {}))).hasMessageContaining("run the command again");
        migration.run(keys -> {});
        requireKeys(true, false);
    }

    private void create(String engine) {
        Members.create(data, null, engine, TestSeed.random());
        try (EmbeddedMember member = Members.start(ObservedFiles.quick(data), null, engine)) {
            oldKeys = count(member, "key");
        }
    }

    private static Interruptions.Step conversion(String engine, boolean atStartup) {
        return atStartup
                ? files -> Members.start(files, null, engine).close()
                : files -> StoreConversion.run(files, engine, bytes -> {});
    }

    private boolean isConverted(String engine) {
        try (Stream<Path> files = Files.list(data.resolve("member"))) {
            return StoreFolders.engines(data.resolve("member")).equals(List.of(engine))
                    && files.noneMatch(file -> file.toString().contains("/discard-"));
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private void startAtEachStep(Interruptions.Step command, BooleanSupplier over, boolean keepsOldKeys)
            throws IOException {
        FileTree initial = FileTree.read(data);
        Set<String> steps = new LinkedHashSet<>();
        command.run(ObservedFiles.withLinks(data, (operation, paths) -> {
            if (!over.getAsBoolean() && !paths.toString().matches(".*(owner-|importing.tmp/member/).*")) {
                steps.add(step(operation, paths));
            }
        }));
        for (String step : steps) {
            initial.write(data);
            boolean[] suspended = {false};
            Throwable failure = catchThrowable(() -> command.run(ObservedFiles.withLinks(data, (operation, paths) -> {
                if (etcd == null && step.equals(step(operation, paths))) {
                    suspended[0] = awaitProgress(spawn());
                    if (suspended[0]) { // the worst case: it continues when all locks are released
                        signal("STOP");
                    }
                }
            })));
            try {
                assertThat(etcd).as("the step is reached").isNotNull();
                if (suspended[0]) {
                    signal("CONT");
                }
                boolean wrote = writeIfServing(etcd);
                if (failure != null && !wrote) { // etcd leaves an empty store if the directory has none of bbolt
                    assertThat(failure).hasMessageFindingMatch("holds several stores|stop etcd, and try again");
                }
                requireKeys(wrote, keepsOldKeys);
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("etcd started before " + step, e);
            }
        }
    }

    /** The same operation before and after the commit are different steps. */
    private String step(String operation, List<Path> paths) {
        String[] names = data.resolve("member").toFile().list((folder, name) -> name.matches("(discard|store)-.*"));
        long size = Math.min(2, data.resolve("member/snap/db").toFile().length());
        return operation + " " + paths + ", with "
                + List.of("no", "an invalid", "a valid").get((int) size) + " db and "
                + (names == null ? List.of() : Stream.of(names).sorted().toList());
    }

    private ServerProcess spawn() throws IOException {
        ServerProcess started = ServerCommand.of(program, work)
                .flags("--snapshot-count=5", "--heartbeat-interval=10", "--election-timeout=100")
                .spawn();
        etcd = started;
        return started;
    }

    private void signal(String name) throws IOException {
        try {
            if (etcd != null) {
                etcd.signal(name);
            }
        } catch (InterruptedException e) {
            throw new InterruptedIOException();
        }
    }

    /** Returns true once etcd waits for the lock of this process, and false once it has exited or serves. */
    private boolean awaitProgress(ServerProcess server) throws IOException {
        Conditions.await("etcd", () -> !server.handle().isAlive() || serves(server) || waitsForLock(server));
        return waitsForLock(server);
    }

    private static boolean serves(ServerProcess server) throws IOException {
        return server.log().toString().contains(ServerProcess.READY);
    }

    private boolean waitsForLock(ServerProcess server) throws IOException {
        Path store = data.resolve("member/snap/db");
        try {
            String lock = ".*FLOCK.* " + ProcessHandle.current().pid() + " \\S+:"
                    + Files.getAttribute(store, "unix:ino") + " .*";
            return Files.readAllLines(Path.of("/proc/locks")).stream().anyMatch(line -> line.matches(lock))
                    && hasOpen(server, store);
        } catch (NoSuchFileException e) {
            return false;
        }
    }

    private static boolean hasOpen(ServerProcess server, Path file) {
        String[] descriptors =
                Path.of("/proc/" + server.handle().pid() + "/fd").toFile().list();
        for (String descriptor : descriptors == null ? new String[0] : descriptors) {
            try {
                if (Files.isSameFile(Path.of("/proc/" + server.handle().pid() + "/fd", descriptor), file)) {
                    return true;
                }
            } catch (IOException e) {
                // closed meanwhile
            }
        }
        return false;
    }

    private boolean writeIfServing(@Nullable ServerProcess server) throws IOException {
        return writeIfServing(server, "new/");
    }

    /** Returns whether etcd has acknowledged the writes, and ends it. */
    private boolean writeIfServing(@Nullable ServerProcess server, String prefix) throws IOException {
        if (server == null) {
            throw new AssertionError("etcd was not started");
        }
        Conditions.await("etcd", () -> !server.handle().isAlive() || serves(server));
        boolean serving = server.handle().isAlive();
        if (serving) {
            served++;
            for (int i = 0; i < WRITES; i++) {
                put(server, prefix + i);
            }
            server.stop();
        } else {
            exited++;
            assertThat(server.log().toString()).containsAnyOf("already locked", "invalid database");
        }
        killEtcd();
        return serving;
    }

    private void put(ServerProcess server, String key) throws IOException {
        String body = "{\"key\":\"" + Base64.getEncoder().encodeToString(key.getBytes(StandardCharsets.UTF_8)) + "\"}";
        HttpRequest request = HttpRequest.newBuilder(URI.create(ServerCommand.url(server.port()) + "/v3/kv/put"))
                .timeout(Duration.ofMinutes(1))
                .POST(HttpRequest.BodyPublishers.ofString(body))
                .build();
        try {
            assertThat(http.send(request, HttpResponse.BodyHandlers.discarding())
                            .statusCode())
                    .isEqualTo(200);
        } catch (InterruptedException e) {
            throw new InterruptedIOException();
        }
    }

    /** Starts a member, after the remedy for two stores if there are two. */
    private void requireKeys(boolean written, boolean keepsOldKeys) {
        if (DataDir.storedEngines(data).size() > 1) {
            assertThat(catchThrowable(() -> Members.content(data, null))).hasMessageContaining("storage convert");
            StoreConversion.run(data, "h2", bytes -> {});
        }
        try (EmbeddedMember member = Members.start(
                ObservedFiles.quick(data), null, DataDir.storedEngine(data).orElseThrow())) {
            assertThat(count(member, "new/")).isEqualTo(written ? WRITES : 0);
            if (keepsOldKeys) {
                assertThat(count(member, "key")).isEqualTo(oldKeys);
            } else if (count(member, "old/") != WRITES) {
                assertThat(DataDir.keptMember(data).resolve("snap/db")).exists();
            }
        }
    }

    private static long count(EmbeddedMember member, String prefix) {
        return member.kv()
                .range(RangeRequest.of(KeyRange.prefix(Bytes.utf8(prefix))))
                .join()
                .count();
    }
}
