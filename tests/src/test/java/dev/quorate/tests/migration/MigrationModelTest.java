/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.migration;

import static dev.quorate.tests.migration.V2History.put;
import static dev.quorate.tests.migration.V2History.set;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.platform.Clock;
import dev.quorate.api.seed.Tally;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.migrate.Migration;
import dev.quorate.raft.log.Wal;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.datadir.FileTree;
import dev.quorate.tests.datadir.Interruptions;
import dev.quorate.tests.datadir.Members;
import dev.quorate.tests.harness.CommandLines;
import dev.quorate.tests.migration.EtcdFiles.Progress;
import dev.quorate.tests.migration.V2History.Kind;
import dev.quorate.tests.migration.V2History.Options;
import dev.quorate.tests.migration.V2History.Step;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Migrates random histories offline. The result equals the model on every member, or the run is refused and nothing has
 * changed. {@code -Dquorate.histories=100} tries more.
 */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class MigrationModelTest {
    private static final int HISTORIES = Integer.getInteger("quorate.histories", 6);
    private static final List<Kind> ALL = List.of(Kind.values());
    private static final Clock CLOCK = new Clock() {
        @Override
        public long monotonicNanos() {
            return 0;
        }

        @Override
        public long wallMillis() {
            return 0;
        }
    };

    /** The conditional rules. */
    private enum Check {
        REFUSED,
        MIGRATED
    }

    private final Tally<Check> tally = new Tally<>(Check.class);
    private final Random random = TestSeed.random();
    private final CommandLines lines = new CommandLines(() -> {});

    @TempDir
    Path work;

    /** Returns the progress of a member that may have been killed. */
    private Progress progress(V2History history, int secondTerm) {
        int length = history.steps().size();
        int committed = length - random.nextInt(Math.min(length, 4));
        int snapshot = random.nextBoolean() ? 0 : random.nextInt(committed + 1);
        return new Progress(snapshot, snapshot + random.nextInt(length - snapshot + 1), committed, secondTerm);
    }

    @Test
    void everyMemberHasTheDataOfOneHistory() throws IOException {
        check(1);
    }

    @Test
    @Tag("slow")
    void everyMemberHasTheDataOfTheModelOrIsUnchanged() throws IOException {
        check(HISTORIES);
        // Few random histories end with different values in the two stores.
        V2History conflict = V2History.random(random, ALL, true).plus(set("/top", "v2"), put("/top", "v3"));
        Path data = work.resolve("conflict");
        EtcdFiles.single().write(data, 0, conflict, progress(conflict, 0));
        migrate(data, conflict, Options.DEFAULTS);
        assertThat(tally.occurred()).containsExactly(Check.values());
    }

    private void check(int histories) throws IOException {
        for (int i = 0; i < histories; i++) {
            V2History start = V2History.random(random, i % 6 == 5 ? ALL.subList(0, 5) : ALL, i % 3 == 1);
            V2History history = i % 6 == 0 ? start.plus(put("late", "1")) : start;
            Options options = Options.of(random);
            int secondTerm = random.nextInt(history.steps().size());
            V2History lagging = i % 6 == 0
                    ? start
                    : start.prefix(1 + random.nextInt(start.steps().size()));
            try (MigratedCluster cluster = new MigratedCluster(work.resolve("history" + i))) {
                EtcdFiles etcd = EtcdFiles.of(cluster.peerUrls());
                etcd.write(cluster.data(0), 0, lagging, progress(lagging, secondTerm));
                etcd.write(cluster.data(1), 1, history, progress(history, secondTerm));
                // The last leader has gone on without a majority, with entries that change nothing.
                V2History longer = history.plus(new Step(Kind.EXPIRE, "", "", 0), new Step(Kind.EXPIRE, "", "", 0));
                etcd.write(cluster.data(2), 2, longer, progress(history, secondTerm));

                migrate(cluster.data(0), lagging, options);
                migrate(cluster.data(1), history, options);
                migrate(cluster.data(2), history, options);

                if (i % 3 == 0) {
                    Map<String, String> expected =
                            history.state().migrated(options).orElseThrow();
                    EmbeddedMember second = cluster.launch(1);
                    MigratedCluster.assertServe(expected, cluster.launch(0), second);
                    MigratedCluster.assertServe(expected, cluster.launch(2), second);
                }
            }
        }
    }

    /** Runs a dry run, the migration, and the migration again. */
    private void migrate(Path data, V2History history, Options options) throws IOException {
        String command = "quoratectl migrate --data-dir DIR" + options.flags();
        Optional<Map<String, String>> expected = history.state().migrated(options);
        FileTree before = FileTree.read(data);
        String dry = lines.run(command + " --dry-run", data);
        assertThat(FileTree.read(data)).isEqualTo(before);

        String output = lines.run(command, data);

        String destination = "(?s)the new bbolt store .*";
        assertThat(output.replaceFirst(destination, ""))
                .isEqualTo(dry.replaceFirst(destination, "").replace("would migrate", "migrated"));
        if (expected.isEmpty()) {
            tally.count(Check.REFUSED);
            assertThat(output).startsWith("1 ").contains("different values: [/top]");
            assertThat(FileTree.read(data)).isEqualTo(before);
            return;
        }
        assertThat(output)
                .startsWith("0 ")
                .contains("compared with the source: " + (expected.get().size() - 1) + " keys");
        assertThat(MigratedCluster.content(data)).as(output).isEqualTo(expected.get());
        tally.count(Check.MIGRATED);
        FileTree after = FileTree.read(data);
        assertThat(lines.run(command, data)).contains("migrated before");
        assertThat(FileTree.read(data)).isEqualTo(after);
    }

    @Test
    @Tag("slow")
    void anInterruptedMigrationStartsWithAllDataOrIsRunAgain() throws IOException {
        V2History history = V2History.random(random, ALL, false).plus(set("/last", "v"));
        Map<String, String> expected =
                history.state().migrated(Options.DEFAULTS).orElseThrow();
        Path root = Files.createDirectory(work.resolve("root"));
        EtcdFiles.single().write(root.resolve("data"), 0, history, progress(history, 0));
        Interruptions states = Interruptions.of(
                root, files -> Migration.of(files.resolve("data"), CLOCK).run(keys -> {}));
        assertThat(states.count()).isGreaterThan(10);

        states.forEach(files -> {
            Path data = files.resolve("data");
            Migration again = Migration.of(data, CLOCK);
            if (!again.isUnnecessary()) {
                assertThatThrownBy(() -> Members.start(data, null, "bbolt"))
                        .isInstanceOf(BootException.class)
                        .hasMessageContaining("quoratectl migrate");
                again.run(keys -> {});
            }
            try (EmbeddedMember member = Members.start(data, null, "bbolt")) {
                assertThat(MigratedCluster.content(member)).isEqualTo(expected);
            }
        });
    }

    /** The deposed leader has more entries, but not the last acknowledged ones. */
    @Test
    @Tag("slow")
    void aMemberWithWritesThatTheClusterNeverAcceptedFailsWithTheRemedy() throws IOException {
        V2History common = V2History.of(set("/a", "1"), put("k", "1"));
        V2History accepted = common.plus(put("late", "1"));
        V2History stale = common.plus(set("/a", "2"), set("/a", "3"), put("k", "2"));
        try (MigratedCluster cluster = new MigratedCluster(work)) {
            EtcdFiles etcd = EtcdFiles.of(cluster.peerUrls());
            etcd.write(cluster.data(0), 0, stale, new Progress(0, 2, 2, Integer.MAX_VALUE));
            assertThat(lines.run("quoratectl migrate --data-dir DIR", cluster.data(0)))
                    .contains("may not have accepted the last 3 log entries");
            for (int member = 1; member < MigratedCluster.SIZE; member++) {
                etcd.write(cluster.data(member), member, accepted, new Progress(0, 3, 3, 2));
                migrate(cluster.data(member), accepted, Options.DEFAULTS);
            }

            EmbeddedMember deposed = cluster.launch(0);
            EmbeddedMember second = cluster.launch(1);

            assertThat(deposed.failure().toCompletableFuture().join()).hasStackTraceContaining("add it again");
            MigratedCluster.assertServe(
                    accepted.state().migrated(Options.DEFAULTS).orElseThrow(), cluster.launch(2), second);
        }
    }

    /** The peer transports refuse all messages of another cluster. */
    @Test
    void membersWithDifferentSettingsBelongToDifferentClusters() throws IOException {
        V2History history = V2History.of(set("/app/a", "1"), set("/web/a", "1"));
        List<Long> ids = new ArrayList<>();
        for (String flags :
                List.of(" --ttl=keep --with-hidden=false", " --prefix=/app", " --prefix=/web", "", " --prefix=/app")) {
            Path data = work.resolve("m" + ids.size());
            EtcdFiles.single().write(data, 0, history, Progress.inLog(history));
            String output = lines.run("quoratectl migrate --data-dir DIR" + flags, data);
            long id = Wal.read(data.resolve("member/wal")).orElseThrow().clusterId();
            assertThat(output).contains("cluster " + Long.toHexString(id) + ",");
            ids.add(id);
        }
        assertThat(ids.subList(0, 4)).startsWith(EtcdFiles.CLUSTER_ID).doesNotHaveDuplicates();
        assertThat(ids.get(4)).isEqualTo(ids.get(1));
    }
}
