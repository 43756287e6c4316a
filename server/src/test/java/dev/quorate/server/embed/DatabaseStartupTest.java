/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.embed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Quorate;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.raft.spi.FakeDatabase;
import dev.quorate.raft.spi.SharedLogException;
import dev.quorate.raft.spi.SharedLogException.Kind;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.config.text.TextSettings;
import dev.quorate.server.feature.space.SpaceFeature;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class DatabaseStartupTest {
    private static final Bytes KEY = Bytes.utf8("key");
    private static final Bytes LARGE = Bytes.wrap(new byte[64 << 10]);

    private final FakeDatabase database = new FakeDatabase();

    private EmbeddedMember.Builder instance() {
        return EmbeddedMember.inMemory().database(database);
    }

    private static long put(EmbeddedMember member, Bytes value) {
        return member.kv().put(PutRequest.of(KEY, value)).join().header().revision();
    }

    private static Bytes get(EmbeddedMember member) {
        return member.kv().range(RangeRequest.of(KEY)).join().kvs().get(0).value();
    }

    private static void await(BooleanSupplier condition) {
        while (!condition.getAsBoolean()) {
            assertThat(Thread.currentThread().isInterrupted()).as("timed out").isFalse();
            LockSupport.parkNanos(20_000_000);
        }
    }

    @AfterEach
    void closesItsConnections() {
        assertThat(database.openClients()).isZero();
    }

    @Test
    void sharesKeysWithoutFilesAndLeavesTheMemberList(@TempDir Path data) {
        try (EmbeddedMember first = instance().start()) {
            try (EmbeddedMember second =
                    EmbeddedMember.on(data).storage("memory").database(database).start()) {
                assertThat(put(second, KEY)).isGreaterThan(1L << 40);
                assertThat(first.cluster().memberList(true).join().members()).hasSize(2);
            }
            assertThat(get(first)).isEqualTo(KEY);
            assertThat(first.cluster().memberList(true).join().members()).hasSize(1);
        }
        assertThat(data).isEmptyDirectory();
    }

    @Test
    void locksItsDirectoryAndTrustsNothingInIt(@TempDir Path data) {
        EmbeddedMember.Builder builder = EmbeddedMember.on(data).database(database);
        try (EmbeddedMember member = builder.start()) {
            put(member, KEY);
            assertThatThrownBy(builder::start).hasMessageContaining("in use by another instance");
        }
        try (EmbeddedMember member = builder.start()) {
            assertThat(get(member)).isEqualTo(KEY);
        }
        try (EmbeddedMember member = builder.database(new FakeDatabase()).start()) {
            assertThat(member.kv().range(RangeRequest.of(KEY)).join().kvs()).isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource({"storage, h2", "storage, memory", "autopilot, true"})
    void aNewRaftMemberRefusesTheDirectoryOfAnInstance(String setting, String value, @TempDir Path data) {
        EmbeddedMember.Builder instance = EmbeddedMember.on(data).database(database);
        try (EmbeddedMember member = instance.start()) {
            put(member, KEY);
        }

        assertThatThrownBy(() -> EmbeddedMember.on(data)
                        .settings(Map.of(setting, value))
                        .start()
                        .close())
                .hasMessageContainingAll("an instance on PostgreSQL", "set database-url");
        assertThat(data.toFile().list()).containsExactly("instance");
        try (EmbeddedMember member = instance.start()) {
            assertThat(get(member)).isEqualTo(KEY);
        }
    }

    @Test
    void aRaftMemberWithDataStartsBesideTheFolderOfAnInstance(@TempDir Path data) throws IOException {
        try (EmbeddedMember member = EmbeddedMember.on(data).start()) {
            put(member, KEY);
        }
        Files.createDirectory(data.resolve("instance"));
        try (EmbeddedMember member = EmbeddedMember.on(data).start()) {
            assertThat(get(member)).isEqualTo(KEY);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "member/wal, h2, snapshot restore FILE --database-url",
        "member/wal, memory, holds a Raft member",
        "instance/scratch, h2, no instance has written"
    })
    void keepsTheFilesOfOthers(String folder, String engine, String message, @TempDir Path data) throws IOException {
        Path file =
                Files.writeString(Files.createDirectories(data.resolve(folder)).resolve("file"), "kept");
        assertThatThrownBy(EmbeddedMember.on(data).storage(engine).database(database)::start)
                .hasMessageContaining(message);
        assertThat(file).hasContent("kept");
        assertThat(data.resolve("instance/quorate-instance.lock")).doesNotExist();
    }

    @ParameterizedTest
    @CsvSource({
        "listen-peer-urls, http://127.0.0.1:0,",
        "peer-auto-tls, true,",
        "initial-cluster, a=http://127.0.0.1:1,",
        "force-new-cluster, true,",
        "autopilot, true,",
        "discovery-password, secret,",
        "election-timeout, 2000,",
        "max-wals, 1,",
        "backup-retention, 1,",
        "corrupt-check-time, 1h,",
        "feature-gates, LeaseCheckpoint=true, LeaseCheckpoint",
        "feature-gates, InitialCorruptCheck=true, InitialCorruptCheck",
        "feature-gates, CompactHashCheck=true, CompactHashCheck"
    })
    void rejectsTheSettingsOfRaft(String name, String value, @Nullable String gate, @TempDir Path data) {
        assertThatThrownBy(EmbeddedMember.on(data).database(database).settings(Map.of(name, value))::start)
                .isInstanceOf(BootException.class)
                .hasMessageContainingAll("do not apply", gate == null ? "--" + name : gate)
                .hasMessageNotContaining("secret");
        assertThat(data).isEmptyDirectory();
        assertThat(database.tables().durable).isZero();
    }

    @Test
    void acceptsTheSettingsThatClientsShareWithPeers() {
        try (EmbeddedMember member = instance()
                .settings(Map.of(
                        "name", "a", "tls-min-version", "TLS1.3", "socket-reuse-port", "true", "autopilot", "false"))
                .start()) {
            assertThat(member.cluster().memberList(true).join().members().get(0).name())
                    .isEqualTo("a");
        }
    }

    @Test
    void failsIfTheDatabaseRejectsIt(@TempDir Path data) {
        database.failWith(new SharedLogException(Kind.REJECTED, "wrong password", "correct it"));
        assertThatThrownBy(EmbeddedMember.on(data).database(database)::start)
                .isInstanceOf(BootException.class)
                .hasMessageEndingWith("wrong password; correct it");
        assertThat(data).isEmptyDirectory();
    }

    @Tag("slow")
    @ParameterizedTest
    @EnumSource(names = {"UNAVAILABLE", "UNUSABLE"})
    void waitsForTheDatabaseAndNamesTheCause(Kind kind) {
        database.failWith(new SharedLogException(kind, "the cause", "the remedy"));
        StartupWait start = new StartupWait(instance()::run);
        try {
            await(() -> start.awaited().contains("the cause; the remedy"));
            assertThatThrownBy(() -> instance().start(Duration.ofMillis(1)))
                    .hasMessageContaining("it waits for the database")
                    .hasMessageNotContaining("majority");
            database.failWith(null);
            assertThat(start.awaitReady(StartupWait.UNLIMITED).ready()).isCompleted();
        } finally {
            start.abandon();
        }
    }

    @Tag("slow")
    @Test
    void stopsWhileTheDatabaseIsAway() {
        EmbeddedMember member = instance().start();
        database.failWith(new SharedLogException(Kind.UNAVAILABLE, "away", "wait"));
        member.close();
        assertThat(member.failure()).isNotDone();
    }

    @Tag("slow")
    @Test
    void startsBesideLargerInstancesOnlyWithRoomForTheData() {
        EmbeddedMember.Builder small = instance().memoryBytes(64 << 20);
        try (EmbeddedMember first = instance().memoryBytes(256 << 20).start()) {
            put(first, KEY);
            try (EmbeddedMember second = small.start()) {
                assertThat(get(second)).isEqualTo(KEY);
            }
            for (int key = 0; key < 220; key++) {
                assertThat(accepts(first, "fill/" + key)).isTrue();
            }
            assertThatThrownBy(small::start).hasMessageContainingAll("the store has", "raise the heap size");
            assertThat(accepts(first, "key")).isTrue();
        }
    }

    @Tag("slow")
    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    @SuppressWarnings("try") // one case closes the larger instance early
    void startsAgainWithAllThatItHasAccepted(boolean besideALargerOne, boolean emptied) {
        EmbeddedMember.Builder small = instance().memoryBytes(64 << 20).autoCompaction(Duration.ZERO);
        String prefix = "k".repeat(2 << 10); // so that deletions add to the size
        try (EmbeddedMember larger =
                instance().memoryBytes(256 << 20).autoCompaction(Duration.ZERO).start()) {
            put(larger, KEY);
            if (!besideALargerOne) {
                larger.close();
            }
            try (EmbeddedMember first = small.start()) {
                int keys = 0;
                while (accepts(first, prefix + keys)) {
                    assertThat(++keys).isLessThan(200);
                }
                assertThat(keys).isGreaterThan(100);
                for (int key = 0; emptied && key <= keys; key++) {
                    first.client().delete(prefix + key);
                }
            }
            try (EmbeddedMember second = small.start()) {
                assertThat(get(second)).isEqualTo(KEY);
            }
        }
    }

    @Tag("slow")
    @Test
    void keepsOneGenerationOfTheHistoryInARollout() {
        long seen;
        try (EmbeddedMember old = instance().memoryBytes(256 << 20).start()) {
            for (int key = 0; key < 80; key++) {
                assertThat(accepts(old, "fill/" + key)).isTrue();
            }
            seen = put(old, KEY);
            for (int write = 0; write < 300; write++) {
                put(old, KEY);
            }
        }
        try (EmbeddedMember next = instance().memoryBytes(256 << 20).start()) {
            await(() -> put(next, KEY) > 0 && !keeps(next, seen - 70));
            assertThat(keeps(next, seen - 48)).as("the last 3 MiB").isTrue();
        }
    }

    private static boolean keeps(EmbeddedMember member, long revision) {
        return member.kv()
                .range(RangeRequest.builder(KeyRange.single(KEY))
                        .revision(revision)
                        .build())
                .handle((done, failure) -> failure == null)
                .join();
    }

    @Tag("slow")
    @Test
    void compactsByDefaultAndEndsTheAlarm() {
        try (EmbeddedMember leader = instance().quotaBytes(1 << 20).start();
                EmbeddedMember other = instance().start()) {
            int keys = 0;
            while (accepts(other, "fill/" + keys)) {
                assertThat(++keys).isLessThan(200);
            }
            for (int i = 0; i <= keys; i++) {
                other.client().delete("fill/" + i);
            }
            await(() -> accepts(other, "key"));
            assertThat(get(leader)).isEqualTo(LARGE);
        }
    }

    private static boolean accepts(EmbeddedMember member, String key) {
        return member.kv()
                .put(PutRequest.of(Bytes.utf8(key), LARGE))
                .handle((done, failure) -> failure == null)
                .join();
    }

    @Test
    void limitsNoHistoryWithARetentionOfZero() {
        try (EmbeddedMember member = instance().autoCompaction(Duration.ZERO).start()) {
            assertThat(member.running()
                            .feature(SpaceFeature.class)
                            .orElseThrow()
                            .reclaim())
                    .isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "postgres://app:secret@127.0.0.1:1/app, quorate-log-postgres",
        "POSTGRESQL://app:secret@127.0.0.1:1/app, quorate-log-postgres",
        "jdbc:postgresql://127.0.0.1:1/app?password=secret, quorate-log-postgres",
        "jdbc:mysql://127.0.0.1:1/app?password=secret, but starts with jdbc:mysql:",
        "jdbc:secret, only PostgreSQL",
        "postgres://127.0.0.1:1/app?database-password=secret, not a setting",
        "mem:?database-schema=a, --database-url is missing"
    })
    void explainsAUrlWithoutItsPassword(String url, String message) {
        assertThatThrownBy(() -> Quorate.open(url))
                .hasMessageContaining(message)
                .hasMessageNotContaining("secret")
                .hasNoCause();
    }

    @Test
    void dividesTheParametersBetweenMemberAndDriver() {
        assertThat(EmbeddedUrl.parse("jdbc:postgresql://db/app?name=a%20b&password=x%26+y&database-schema=s&ssl")
                        .parameters())
                .isEqualTo(Map.of(
                        "name",
                        "a b",
                        "database-schema",
                        "s",
                        "database-url",
                        "jdbc:postgresql://db/app?password=x%26+y&ssl"));
    }

    @Test
    void dropsNoDatabaseSettingSilently() {
        Map<String, String> values = Map.of("database-schema", "a");
        assertThatThrownBy(instance().configure(TextSettings.of(values)::applyTo)::start)
                .hasMessageContaining("both as an object");
        assertThatThrownBy(instance().settings(values).settings(Map.of())::start)
                .hasMessageContaining("both as an object");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "database-url: \"postgres://app:secret@db",
                "database-url: [\"postgres://app:secret@db\"]",
                "database-url: postgres://a-user-with-a-long-name:secret@a-long-host-name/app: x"
            })
    void quotesNoPasswordOfAMalformedFile(String text, @TempDir Path folder) throws IOException {
        Path file = Files.writeString(folder.resolve("config.yml"), text);
        assertThatThrownBy(() -> TextSettings.read(file))
                .hasMessageContaining("line 1")
                .hasMessageNotContaining("secret");
    }
}
