/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.model.Member;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.server.feature.autopilot.state.Instance;
import dev.quorate.server.feature.autopilot.state.Repair;
import dev.quorate.server.offline.SnapshotRestore;
import dev.quorate.server.timeline.Lineage;
import dev.quorate.tests.datadir.FileTree;
import dev.quorate.tests.harness.ClusterProcess;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Forced recoveries and lost directories. Each reported remedy is followed. */
@Timeout(300)
@Tag("extended")
class AutopilotRecoveryIT extends AutopilotInstances {
    private static final String FORCE = "force-new-cluster=true";
    private static final List<String> MAJORITY = List.of("b", "c");

    private static EmbeddedMember of(Map<String, EmbeddedMember> members, String name) {
        return Objects.requireNonNull(members.get(name));
    }

    private static void put(EmbeddedMember member, String key) {
        confirm(() -> member.client().put(key, ""));
    }

    private static void assertHas(EmbeddedMember member, String... keys) {
        for (String key : keys) {
            confirm(() -> assertThat(member.client().get(key)).as(key).isPresent());
        }
    }

    private static long clusterId(EmbeddedMember member) {
        return member.cluster().memberList(false).join().header().clusterId();
    }

    private void moveAway(String name) throws IOException {
        Files.move(work.resolve(name), Files.createTempDirectory(work, "lost").resolve(name));
    }

    /** Leaves three stopped seeds. The log of a is the shorter one if the other two have written a key without it. */
    private void runAndStop(boolean laterWrite) throws Exception {
        Map<String, EmbeddedMember> members = startAll(SEEDS);
        put(of(members, "a"), "before");
        if (laterWrite) {
            of(members, "a").close();
            put(of(members, "b"), "later");
        }
        List.of("c", "b", "a").forEach(name -> of(members, name).close());
    }

    @Test
    void actsOnceAndLeavesADirectoryOfEtcd() throws Exception {
        Path etcd = TestPrograms.etcdProgramOrSkip("etcd");
        runAndStop(false);
        moveAway("b");
        moveAway("c");
        Map<String, EmbeddedMember> members = startAll(SEEDS, FORCE);
        long recovered = clusterId(of(members, "a"));
        of(members, "a").close();
        put(of(members, "b"), "later");
        MAJORITY.forEach(name -> of(members, name).close());

        Future<EmbeddedMember> alone = start("a", FORCE); // no quorum is reachable
        awaitLog("it was set at the previous start too");
        startAll(MAJORITY, FORCE);
        assertHas(alone.get(), "before", "later");
        assertThat(clusterId(alone.get())).isEqualTo(recovered);

        alone.get().close();
        try (ServerProcess real = ServerCommand.of(etcd, work.resolve("etcd"))
                .dataDir(work.resolve("a"))
                .member("a", url("a"))
                .flags("--max-learners=2")
                .start()) {
            assertThat(ClusterProcess.retryUntilSuccess(() -> real.etcdctl("get", "before")))
                    .contains("before");
        }
    }

    @Test
    void hasNoEffectBesideAQuorum() throws Exception {
        Map<String, EmbeddedMember> members = startAll(SEEDS);
        long clusterId = clusterId(of(members, "a"));
        of(members, "a").close();
        put(of(members, "b"), "later");

        EmbeddedMember forced = start("a", FORCE).get();
        awaitLog("force-new-cluster has no effect");
        assertHas(forced, "later");
        assertThat(clusterId(forced)).isEqualTo(clusterId);
    }

    @Test
    void admitsAReturningMemberWithoutLaterWrites() throws Exception {
        common.put("storage", "rocksdb");
        runAndStop(false);
        put(start("a", FORCE).get(), "after");

        for (String name : MAJORITY) {
            assertHas(start(name).get(), "before", "after");
            Conditions.await("the deletion", () -> Files.notExists(work.resolve(name + "/member.removed")));
        }
    }

    @Test
    void reportsASplitBrainAndLetsTheOperatorChoose() throws Exception {
        common.put("storage", "h2");
        runAndStop(true);
        EmbeddedMember forced = start("a", FORCE).get();
        Map<String, EmbeddedMember> majority = startAll(MAJORITY);
        awaitLog("from that of a (");
        awaitLog("from that of b (");
        assertHas(of(majority, "c"), "later");

        forced.close();
        moveAway("a");
        assertHas(start("a", FORCE).get(), "before", "later");
    }

    @Test
    void keepsTheMajorityOfARecoveryWithoutTheAutopilot() throws Exception {
        runAndStop(true);
        start("a", FORCE, OFF).get().close();
        start("a").get();

        Future<EmbeddedMember> returned = start("b");
        awaitLog("split brain");
        assertThat(returned).isNotDone();
        assertThat(work.resolve("b/member.removed")).doesNotExist();
    }

    @Test
    void keepsOldDataOfAnotherHistoryAndSaysHowToReadIt() throws Exception {
        runAndStop(true);
        Files.move(
                work.resolve("b/member"),
                Files.createDirectory(work.resolve("a/member.removed")).resolve("1"));
        Path kept = work.resolve("a/member.retained/1");
        start("a", FORCE).get();
        awaitLog(kept + " is kept");
        assertThat(work.resolve("a/member.removed"))
                .as("release 0.0.4 would delete it")
                .doesNotExist();

        Files.move(kept, Files.createDirectory(work.resolve("reader")).resolve("member"));
        assertHas(startCopy("reader"), "later");
        awaitLog("no longer sees a problem");
    }

    private EmbeddedMember startCopy(String name) {
        return keep(EmbeddedMember.on(work.resolve(name))
                .settings(Map.of("force-new-cluster", "true"))
                .start());
    }

    @Test
    void bootstrapsNoClusterBesideTheDataOfALearner() throws Exception {
        Map<String, EmbeddedMember> members = startAll(List.of("a", "b", "c", "d"));
        put(of(members, "d"), "before");
        for (String name : SEEDS) {
            of(members, name).close();
            moveAway(name);
        }
        List<Future<EmbeddedMember>> waiting =
                SEEDS.stream().map(name -> start(name)).toList();
        awaitLog("is called by d, which has data");
        assertThat(waiting).noneMatch(Future::isDone);

        of(members, "d").close();
        FileTree before = FileTree.read(work.resolve("d"));
        assertThatThrownBy(() -> instance("d", FORCE).start()).hasMessageContaining("this instance is no seed");
        assertThat(FileTree.read(work.resolve("d"))).isEqualTo(before);
        assertHas(startCopy("d"), "before");
        for (Future<EmbeddedMember> seed : waiting) { // the learner no longer calls
            confirm(() -> assertThat(seed.get().client().get("before")).isEmpty());
        }
    }

    @Test
    void bootstrapsNoClusterBesideABackupOfAnySeed() throws Exception {
        Path backup = Files.createDirectory(work.resolve("backups")).resolve("backup-2026-05-01T06-00-00Z.db");
        String folder = "backup-dir=" + backup.getParent();
        Map<String, EmbeddedMember> members = startAll(SEEDS);
        put(of(members, "a"), "before");
        save(of(members, "a"), backup);
        for (String name : SEEDS) {
            of(members, name).close();
            moveAway(name);
        }
        EmbeddedMember.Builder waits = instance("a");
        Thread first = new Thread(() -> assertThatThrownBy(waits::start), "start");
        first.setDaemon(true);
        first.start();
        List<Future<EmbeddedMember>> waiting = List.of(start("b"), start("c", folder));
        awaitLog("a is empty; b is empty; c is empty, but has the backup " + backup);

        first.interrupt();
        first.join();
        moveAway("a");
        restoreFirstSeed(backup);
        start("a").get();
        for (Future<EmbeddedMember> seed : waiting) {
            assertHas(seed.get(), "before");
        }
    }

    /** With a fixed bump, each restore of one file gives the same cluster ID. */
    private void restoreFirstSeed(Path backup) {
        SnapshotRestore.of(backup, work.resolve("a"))
                .bumpRevision(1_000_000_000)
                .name("a")
                .storage("bbolt")
                .initialCluster(Map.of("a", List.of(url("a"))))
                .run();
    }

    @Test
    void refusesARestoreBesideAQuorum() throws Exception {
        Map<String, EmbeddedMember> members = startAll(SEEDS);
        save(of(members, "a"), work.resolve("backup.db"));
        of(members, "a").close();
        moveAway("a");
        restoreFirstSeed(work.resolve("backup.db"));
        assertThatThrownBy(instance("a")::start).hasMessageContainingAll("there is data at", "cannot be merged");
    }

    @Test
    void keepsTheDataOfAnEarlierRestoreWithTheSameClusterId() throws Exception {
        Path backup = work.resolve("backup.db");
        EmbeddedMember source = startCopy("source");
        save(source, backup);
        source.close();
        restoreFirstSeed(backup);
        Map<String, EmbeddedMember> members = startAll(SEEDS);
        put(of(members, "c"), "later");
        long id = of(members, "c").maintenance().status().join().header().memberId();
        Conditions.await("the removal", () -> {
            of(members, "a")
                    .cluster()
                    .memberRemove(id)
                    .handle((done, failure) -> null)
                    .join();
            return of(members, "c").failure().toCompletableFuture().isDone();
        });
        SEEDS.forEach(name -> of(members, name).close());
        moveAway("a");
        moveAway("b");

        Path removed = Files.move(work.resolve("c"), work.resolve("removed")); // the store does not grow beside it
        restoreFirstSeed(backup);
        of(startAll(SEEDS), "c").close();
        moveAway("c");
        Files.move(removed, work.resolve("c"));
        start("c");
        awaitLog("is kept, since it may have writes");
    }

    /** The lost cluster had added the empty seed b, and its backup shows that. But b never learned of it. */
    @Test
    void promotesAFounderThatTheRestoredSnapshotLists() throws Exception {
        seeds = List.of("a", "b");
        EmbeddedMember source = startCopy("source");
        long id = source.cluster()
                .memberAdd(List.of(url("b")), true)
                .join()
                .member()
                .id();
        save(source, work.resolve("backup.db"));
        Member self = new Member(id, "b", List.of(url("b")), List.of(), true);
        Files.write(
                Files.createDirectories(work.resolve("b/member")).resolve("autopilot"),
                Instance.withNewId(self, Lineage.of(0), Repair.NONE).encode().toArray());

        Map<String, EmbeddedMember> members = startAll(seeds, "initial-snapshot=" + work.resolve("backup.db"));

        assertThat(names(of(members, "b"), false)).containsExactly("a", "b");
    }

    /** Copies the directory of an idle member, as a crash would leave it. The store of rocksdb has nothing yet. */
    private void copyLive(String name, String target) throws IOException {
        Path source = work.resolve(name);
        try (Stream<Path> files = Files.walk(source)) {
            for (Path file :
                    files.filter(one -> !one.toString().endsWith(".tmp")).toList()) {
                Files.copy(file, work.resolve(target).resolve(source.relativize(file)));
            }
        }
    }

    @Test
    void readsTheLastWriteInACopyOfACrashedInstance() throws Exception {
        common.put("storage", "rocksdb");
        EmbeddedMember member = of(startAll(SEEDS), "a");
        put(member, "last");
        assertHas(member, "last");
        copyLive("a", "copy");
        assertHas(startCopy("copy"), "last");
    }
}
