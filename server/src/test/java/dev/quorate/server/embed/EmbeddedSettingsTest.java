/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.embed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.PutRequest;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class EmbeddedSettingsTest {
    @TempDir
    Path folder;

    private static void assertRefused(EmbeddedMember.Builder builder, String message) {
        assertThatThrownBy(() -> builder.launch().close())
                .isInstanceOf(BootException.class)
                .hasMessageContaining(message);
    }

    private static EmbeddedMember.Builder timed(long heartbeat, long election) {
        return EmbeddedMember.inMemory()
                .configure(config ->
                        config.with(Flags.HEARTBEAT_INTERVAL, heartbeat).with(Flags.ELECTION_TIMEOUT, election));
    }

    @Test
    void refusesWhatTheServerRefuses() {
        assertRefused(timed(0, 1000), "--heartbeat-interval must be >0 (set to 0ms)");
        assertRefused(timed(100, -1), "--election-timeout must be >0 (set to -1ms)");
        assertRefused(
                timed(100, 499),
                "--election-timeout[499ms] should be at least as 5 times as --heartbeat-interval[100ms]");
        assertRefused(
                EmbeddedMember.on(folder)
                        .configure(config -> config.with(Flags.BACKUP_DIR, Optional.of(folder))
                                .with(Flags.BACKUP_RETENTION, 0)),
                "--backup-retention must be >0");
        assertThat(folder).isEmptyDirectory();
    }

    private static EmbeddedMember.Builder with(String name, String value) {
        return EmbeddedMember.inMemory().settings(Map.of(name, value));
    }

    @Test
    void refusesLimitsWithWhichNothingWouldEnd() {
        assertRefused(with("max-request-bytes", "0"), "--max-request-bytes must be >0 (set to 0)");
        assertRefused(with("compaction-batch-limit", "-1"), "--compaction-batch-limit must be >0 (set to -1)");
        assertRefused(with("corrupt-check-time", "-1s"), "--corrupt-check-time must be >=0 (set to -1s)");
    }

    @Test
    void becomesReadyWithARequestLimitThatIsSmallerThanItsOwnCommands() throws Exception {
        try (EmbeddedMember member = with("max-request-bytes", "10").launch()) {
            member.ready().get();

            assertThatThrownBy(member.kv().put(PutRequest.of(Bytes.utf8("key"), Bytes.utf8("value")))::join)
                    .hasMessageContaining("request is too large");
        }
    }

    @Test
    void keepsTheDatabaseIfTheConfigurationIsReplaced() {
        MemberConfig config = with("database-url", "postgres://db/app")
                .configure(
                        _ -> MemberConfig.DEFAULTS.with(Flags.STORAGE, "memory").with(Flags.DATABASE_SCHEMA, "own"))
                .completeSettings()
                .config();

        assertThat(config.get(Flags.DATABASE_URL)).isEqualTo("postgres://db/app");
        assertThat(config.get(Flags.DATABASE_SCHEMA)).isEqualTo("own");
    }

    @Test
    void refusesAClusterInMemory() {
        assertRefused(
                EmbeddedMember.inMemory().initialCluster("default=http://127.0.0.1:1,b=http://127.0.0.1:2"),
                "--initial-cluster may name one member only");
        assertRefused(EmbeddedMember.inMemory().joinExisting(), "it cannot join a cluster");
    }

    @Test
    void acceptsUnusualSettingsThatWork() {
        try (EmbeddedMember member = timed(100, 60_000).launch()) {
            assertThat(member.failure().toCompletableFuture()).isNotDone();
        }
    }

    @Test
    void refusesADurableEngineWithoutADirectory() {
        assertRefused(EmbeddedMember.inMemory().storage("h2"), "use EmbeddedMember.on(directory)");
    }

    @Test
    void namesTheArtifactOfAMissingEngine() throws IOException {
        Path store = Files.createDirectories(folder.resolve("member/store-rocksdb"));
        Files.writeString(store.resolve("CURRENT"), "MANIFEST-000001\n");
        assertRefused(EmbeddedMember.on(folder), "add quorate-storage-rocksdb");
        assertRefused(EmbeddedMember.on(folder).storage("h2"), "add quorate-storage-rocksdb");
    }

    @Test
    void takesAFileAndNamedSettingsInTheOrderOfTheCalls() throws IOException {
        Path data = folder.resolve("data");
        Path file = Files.writeString(
                folder.resolve("etcd.yaml"),
                "name: filed\nstorage: h2\ndata-dir: '" + data + "'\nmax-request-bytes: 1000\nlog-level: debug\n");
        try (EmbeddedMember member = EmbeddedMember.inMemory()
                .name("early")
                .configFile(file)
                .settings(Map.of("max-request-bytes", "3000"))
                .start()) {
            assertThat(data.resolve("member/store-h2")).isDirectory();
            assertThat(member.clientUrls()).isEmpty();
            assertThat(member.cluster().memberList(true).join().members().get(0).name())
                    .isEqualTo("filed");
            Bytes key = Bytes.utf8("k");
            member.kv().put(PutRequest.of(key, Bytes.utf8("x".repeat(2000)))).join();
            assertThatThrownBy(() -> member.kv()
                            .put(PutRequest.of(key, Bytes.utf8("x".repeat(4000))))
                            .join())
                    .hasMessageContaining("request is too large");
        }
    }
}
