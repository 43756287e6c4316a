/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.datadir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.testing.FileTrace;
import dev.quorate.api.testing.ObservedFiles;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.server.offline.SnapshotRestore;
import dev.quorate.server.offline.StoreConversion;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The syncs of a member with default settings, and of the commands that make its data directory. */
@Timeout(60)
class MemberSyncsTest {
    private static final PutRequest PUT = PutRequest.of(Bytes.utf8("key"), Bytes.utf8("value"));

    @TempDir
    Path data;

    @Test
    void syncsTheLogForEachWriteAndTheStoreAtTheEnd() {
        FileTrace trace = new FileTrace(data);
        for (int start = 0; start < 2; start++) {
            try (EmbeddedMember member = Members.start(trace.root(), null, "bbolt")) {
                trace.take();
                member.kv().put(PUT).join();
                assertThat(trace.take()).anyMatch(operation -> operation.startsWith("sync member/wal/0"));
                member.kv().put(PUT).join();
            }
            assertThat(trace.take()).contains("sync member/snap/db");
        }
    }

    @Test
    void acknowledgesNoWriteWhoseSyncFails() {
        AtomicBoolean failing = new AtomicBoolean();
        Path faulty = ObservedFiles.of(data, (operation, paths) -> {
            if (failing.get() && operation.equals("sync") && paths.get(0).startsWith(data.resolve("member/wal"))) {
                throw new IOException("Input/output error");
            }
        });
        try (EmbeddedMember member = EmbeddedMember.on(faulty).start()) {
            member.kv().put(PUT).join();
            failing.set(true);

            assertThatThrownBy(() -> member.kv().put(PUT).join()).hasCauseInstanceOf(EtcdException.class);
        }
    }

    @Test
    void syncsARestoredMemberBeforeItsRename(@TempDir Path saved) throws IOException {
        Path snapshot = saved.resolve("saved.db");
        Members.save(snapshot, TestSeed.random());

        List<String> operations = FileTrace.of(
                data,
                root -> SnapshotRestore.of(snapshot, root).storage("bbolt").run());

        String made = data.relativize(DataDir.restoredMember(data)) + "/member";
        int rename = operations.indexOf("move " + made + " member");
        assertThat(rename).isPositive();
        assertThat(operations.subList(0, rename))
                .contains("sync " + made + "/snap/db")
                .anyMatch(operation -> operation.startsWith("sync " + made + "/wal/"))
                .endsWith("sync " + made);
        assertThat(operations.get(rename + 1)).isEqualTo("sync .");
    }

    @Test
    void syncsAConvertedStoreBeforeTheCommit() throws IOException {
        Members.create(data, null, "h2", TestSeed.random());

        assertThat(FileTrace.of(data, root -> StoreConversion.run(root, "bbolt", bytes -> {})))
                .containsSubsequence(
                        "sync member",
                        "sync member/snap/converting.tmp/db",
                        "move member/snap/converting.tmp/db member/snap/db",
                        "sync member/snap",
                        "move member/discard-bbolt member/discard-h2",
                        "sync member",
                        "delete member/store-h2");
    }
}
