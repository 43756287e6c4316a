/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.migration;

import static dev.quorate.tests.migration.V2History.put;
import static dev.quorate.tests.migration.V2History.set;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.PutRequest;
import dev.quorate.schema.AuthCommand;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.config.Flags;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.datadir.FileTree;
import dev.quorate.tests.datadir.Members;
import dev.quorate.tests.harness.CommandLines;
import dev.quorate.tests.migration.EtcdFiles.Progress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Starts and migrations that must not pass over data of etcd's v2 API. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class V2DataTest {
    private static final V2History HISTORY = V2History.of(set("/net/subnet", "v2"), put("k", "v3"));
    private static final String MIGRATE = "quoratectl migrate --data-dir DIR";
    private static final String SAVE = "quoratectl snapshot save DIR.db --data-dir DIR";

    private final CommandLines lines = new CommandLines(() -> {});

    @TempDir
    Path work;

    private Path data() {
        return work.resolve("data");
    }

    private void write(boolean inSnapshot) throws IOException {
        EtcdFiles.single()
                .write(data(), 0, HISTORY, inSnapshot ? Progress.inSnapshot(HISTORY) : Progress.inLog(HISTORY));
    }

    private Map<String, String> content(@Nullable Path wal) {
        try (EmbeddedMember member = Members.start(data(), wal, "bbolt")) {
            return MigratedCluster.content(member);
        }
    }

    @ParameterizedTest
    @CsvSource({"true, bbolt", "false, bbolt", "false, h2"})
    void refusesTheFirstStartBeforeItWrites(boolean inSnapshot, String engine) throws IOException {
        write(inSnapshot);
        FileTree before = FileTree.read(work);

        assertThatThrownBy(() -> Members.start(data(), null, engine))
                .isInstanceOf(BootException.class)
                .hasMessageContainingAll("quoratectl migrate --data-dir=" + data(), "write-only-drop-data");

        assertThat(FileTree.read(work)).isEqualTo(before);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void snapshotWarnsThatItLacksTheKeysUntilTheyAreMigrated(boolean inSnapshot) throws IOException {
        String export = "quoratectl export --snapshot DIR.db";
        write(inSnapshot);

        assertThat(lines.run(SAVE, data())).startsWith("0 ").contains("v2 API", "quoratectl migrate");
        assertThat(lines.run(export, data())).contains("\"k\"").doesNotContain("/net/subnet");

        assertThat(lines.run(MIGRATE, data())).startsWith("0 ");
        assertThat(lines.run(SAVE, data())).startsWith("0 Snapshot saved");
        assertThat(lines.run(export, data())).contains("\"k\"", "/net/subnet");
    }

    @Test
    void forcedStartAcceptsAMigratedMember() throws IOException {
        write(false);
        assertThat(lines.run(MIGRATE, data())).startsWith("0 ");

        try (EmbeddedMember member = EmbeddedMember.on(data())
                .storage("bbolt")
                .configure(config -> config.with(Flags.FORCE_NEW_CLUSTER, true))
                .start()) {
            assertThat(member.client().get("/net/subnet")).isPresent();
        }
    }

    @Test
    void refusesTheFirstStartAfterAnOfflineCommand() throws IOException {
        write(true);
        assertThat(lines.run("quoratectl storage convert DIR --to h2", data())).startsWith("0 ");

        assertThatThrownBy(() -> Members.start(data(), null, "h2")).hasMessageContaining("quoratectl migrate");
        assertThat(lines.run(MIGRATE, data())).startsWith("1 ").contains("--to=bbolt");
    }

    /** Earlier releases left the same files, without being asked to. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void startsAgainAfterDiscardingAndMigratesTheKeysFromTheOldFiles(boolean inSnapshot) throws IOException {
        write(inSnapshot);
        try (EmbeddedMember member = EmbeddedMember.on(data())
                .storage("bbolt")
                .discardV2Data()
                .configure(config -> config.with(Flags.SNAPSHOT_COUNT, 2))
                .start()) {
            for (int i = 0; i < 6; i++) {
                member.kv()
                        .put(PutRequest.of(Bytes.utf8("/new"), Bytes.utf8("v" + i)))
                        .join();
            }
        }
        assertThat(content(null)).containsKey("k").doesNotContainKey("/net/subnet");

        assertThat(lines.run(MIGRATE, data())).startsWith("0 ").contains("3 keys (1 of v2, 2 of v3)");

        assertThat(content(null))
                .containsKey("k")
                .containsEntry("/net/subnet", "v2")
                .containsEntry("/new", "v5");
    }

    @Test
    void startsOnTheV2RequestsWithWhichEtcdKeepsItsMembership() throws IOException {
        V2History history = V2History.of(put("k", "v3"));
        EtcdFiles.single()
                .write(
                        data(),
                        0,
                        history,
                        Progress.inLog(history),
                        EtcdFiles.v2("PUT", "/0/members/1/attributes", "{\"name\":\"m0\",\"clientURLs\":[]}")
                                .toBytes(),
                        EtcdFiles.v2("PUT", "/0/version", "3.5.0").toBytes(),
                        EtcdFiles.v2("QGET", "/1/a", "").toBytes());

        assertThat(content(null)).containsKey("k");
    }

    @Test
    void startsOnAStoreThatEndsAtASnapshotRecordWithoutMembers() throws IOException {
        V2History history = V2History.of(put("k", "v3"));
        EtcdFiles.single().write(data(), 0, history, Progress.inSnapshot(history));

        assertThat(content(null)).containsKey("k");
    }

    @Test
    void warnsOfKeysOutsideThePrefix() throws IOException {
        V2History history = HISTORY.plus(set("/web/a", "1"), set("/web/sub/b", "2"));
        EtcdFiles.single().write(data(), 0, history, Progress.inLog(history));

        assertThat(lines.run(MIGRATE + " --prefix=/net", data()))
                .startsWith("0 ")
                .contains("keys outside the prefix: 2 (/web/a, /web/sub/b)", "not their v2 indexes: 1;")
                .contains("the new bbolt store is in ", "before a run with other flags", "member.v2 to ")
                .doesNotContain("--report");
    }

    @Test
    void refusesTheLogThatAMigrationHasReplaced() throws IOException {
        write(false);
        Path old = Files.move(data().resolve("member/wal"), work.resolve("wal"));
        assertThat(lines.run(MIGRATE + " --wal-dir " + old, data())).startsWith("0 ");
        FileTree before = FileTree.read(work);

        assertThatThrownBy(() -> content(old)).hasMessageContaining("start without --wal-dir");
        assertThat(lines.run(SAVE + " --wal-dir " + old, data()))
                .startsWith("1 ")
                .contains("without --wal-dir");

        assertThat(FileTree.read(work)).isEqualTo(before);
        assertThat(lines.run(MIGRATE + " --wal-dir " + old, data())).startsWith("0 ");
        Path copy = work.resolve("copy");
        FileTree.read(data().resolve("member/wal")).write(copy);
        assertThat(content(copy)).containsKey("/net/subnet");
        assertThat(content(copy)).containsKey("/net/subnet");
    }

    @ParameterizedTest
    @CsvSource({
        "--no-ttl --ttl=lease, contradicts",
        "--ttl=lease --transformer=cat, no effect",
        "--prefix=net, begin with a slash",
        "--prefix=/net/*, matches no key to migrate",
        "--report=DIR/missing/report, cannot write",
        "--dry-run --storage=memory, does not persist",
        "--dry-run --to=DIR, contains a member"
    })
    void refusesFlagsBeforeItWrites(String flags, String reason) throws IOException {
        write(false);
        FileTree before = FileTree.read(work);

        assertThat(lines.run(MIGRATE + " " + flags, data()))
                .doesNotStartWith("0 ")
                .contains(reason);

        assertThat(FileTree.read(work)).isEqualTo(before);
    }

    @Test
    void refusesAKeyWithTwoValuesAndLeavesNoDirectory() throws IOException {
        V2History history = HISTORY.plus(put("/net/subnet", "other"));
        EtcdFiles.single().write(data(), 0, history, Progress.inLog(history));
        FileTree before = FileTree.read(work);

        assertThat(lines.run(MIGRATE + " --to DIR.new", data()))
                .startsWith("1 ")
                .contains("[/net/subnet]");

        assertThat(FileTree.read(work)).isEqualTo(before);
    }

    @Test
    void refusesAPasswordThatOnlyEtcdCanHash() throws IOException {
        Bytes add = EtcdFiles.v3(new AuthCommand.UserAdd(Bytes.utf8("u"), Bytes.utf8("plain"), null, Bytes.EMPTY));
        EtcdFiles.single().write(data(), 0, HISTORY, Progress.inLog(HISTORY), add);

        assertThat(lines.run(MIGRATE, data())).startsWith("1 ").contains("only etcd can apply it");
    }

    @Test
    void refusesAPasswordHashThatOnlyEtcdCanDecode() throws IOException {
        Bytes change =
                EtcdFiles.v3(new AuthCommand.UserChangePassword(Bytes.utf8("u"), Bytes.EMPTY, Bytes.utf8("cHc=\n")));
        EtcdFiles.single().write(data(), 0, HISTORY, Progress.inLog(HISTORY), change);

        assertThat(lines.run(MIGRATE, data())).startsWith("1 ").contains("line break", "only etcd can apply it");
    }

    @Test
    void refusesAStoreThatIsOlderThanTheLog() throws IOException {
        EtcdFiles.single().write(data(), 0, HISTORY, new Progress(2, 1, 2, Integer.MAX_VALUE));

        assertThat(lines.run(MIGRATE, data())).startsWith("1 ").contains("the v3 store has applied entry 2");
    }

    @ParameterizedTest
    @CsvSource({"quoratectl, true", "etcdctl, false"})
    void onlyEtcdctlDropsTtlsAndHiddenKeys(String program, boolean keeps) throws IOException {
        V2History history = V2History.of(
                set("/_network/config", "subnet"), new V2History.Step(V2History.Kind.SET, "/leader", "a", 600));
        EtcdFiles.single().write(data(), 0, history, Progress.inLog(history));
        assertThat(lines.run(program + " --endpoints 127.0.0.1:1 migrate --data-dir DIR", data()))
                .startsWith("0 ")
                .contains("sent nothing to --endpoints");

        try (EmbeddedMember member = Members.start(data(), null, "bbolt")) {
            assertThat(member.client().get("/_network/config").isPresent()).isEqualTo(keeps);
            assertThat(member.leases().leases().join().ids()).hasSize(keeps ? 1 : 0);
        }
    }
}
