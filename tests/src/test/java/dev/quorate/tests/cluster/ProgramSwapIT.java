/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.harness.ClusterProcess;
import dev.quorate.tests.harness.Extent;
import dev.quorate.tests.harness.Member;
import dev.quorate.tests.harness.TestPrograms;
import dev.quorate.tests.harness.Transports;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Members that change between real etcd and Quorate on their data directories while clients write. After each change,
 * all members must have the same hash and all acknowledged writes. For longer runs use {@code dev/test/swap}.
 */
class ProgramSwapIT {
    /** Lets each member write snapshots of its log, and truncate the log, between two changes. */
    private static final String SHORT_LOG = "--snapshot-count=300";

    private final int writesPerSecond = Integer.getInteger("quorate.swap.rate", 200);
    private final int seconds = Integer.getInteger("quorate.swap.seconds", 1);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path work;

    @BeforeEach
    void requireTransportOfRealEtcd() {
        assumeTrue(Transports.isSupportedByRealEtcd(), "real etcd does not support the selected peer transport");
    }

    @Test
    void membersOfClusterChangeInTurn() throws IOException, InterruptedException {
        Path etcd = TestPrograms.etcdProgramOrSkip("etcd");
        try (ClusterProcess cluster = ClusterProcess.onLoopback(work, Collections.nCopies(3, etcd), SHORT_LOG);
                WriteLoad load = new WriteLoad(cluster.members(), writesPerSecond)) {
            for (Path program : List.of(TestPrograms.quorate(), etcd)) {
                int count = program.equals(etcd) ? Extent.choose(1, 3) : 3;
                for (Member member : cluster.members().subList(0, count)) {
                    cluster.makeLeader(member); // replacing the leader is the hardest case
                    change(cluster, load, member, program);
                }
            }
            System.out.println("changed cluster: " + load.stop());
        }
    }

    /** Earlier versions refuse the data of a later one, so each way back begins with a downgrade. */
    @Test
    void singleMemberReturnsToEarlierVersions() throws IOException, InterruptedException {
        TestPrograms.etcdProgramOrSkip("etcdctl");
        Path etcd36 = TestPrograms.etcdOrSkip("3.6");
        Path etcd35 = TestPrograms.etcdOrSkip("3.5");
        try (ClusterProcess cluster = ClusterProcess.onLoopback(work, List.of(etcd35), SHORT_LOG);
                WriteLoad load = new WriteLoad(cluster.members(), writesPerSecond)) {
            Member member = cluster.member(0);
            change(cluster, load, member, TestPrograms.quorate());
            downgrade(cluster, "3.6.0");
            change(cluster, load, member, etcd36);
            awaitEndOfDowngrade(member);
            change(cluster, load, member, TestPrograms.quorate());
            downgrade(cluster, "3.6.0");
            change(cluster, load, member, etcd36);
            awaitEndOfDowngrade(member);
            downgrade(cluster, "3.5.0");
            change(cluster, load, member, etcd35);
            System.out.println("changed member: " + load.stop());
        }
    }

    /** Follows "Switching" and "Going back" in {@code coming-from-etcd.md}. */
    @Test
    @Tag("extended")
    void clusterOfEtcd35SwitchesAndReturns() throws IOException, InterruptedException {
        TestPrograms.etcdProgramOrSkip("etcdctl");
        Path etcd36 = TestPrograms.etcdOrSkip("3.6");
        Path etcd35 = TestPrograms.etcdOrSkip("3.5");
        try (ClusterProcess cluster = ClusterProcess.onLoopback(work, Collections.nCopies(3, etcd35), SHORT_LOG);
                WriteLoad load = new WriteLoad(cluster.members(), writesPerSecond)) {
            awaitVersion(cluster, "etcdcluster", "3.5.0");
            changeAll(cluster, load, TestPrograms.quorate());
            awaitVersion(cluster, "etcdcluster", "3.7.0");
            downgrade(cluster, "3.6.0");
            changeAll(cluster, load, etcd36);
            awaitEndOfDowngrade(cluster.member(0));
            downgrade(cluster, "3.5.0");
            changeAll(cluster, load, etcd35);
            awaitVersion(cluster, "etcdserver", "3.5.");
            System.out.println("changed cluster of etcd 3.5: " + load.stop());
        }
    }

    private void changeAll(ClusterProcess cluster, WriteLoad load, Path program)
            throws IOException, InterruptedException {
        for (Member member : cluster.members()) {
            change(cluster, load, member, program);
        }
    }

    private void change(ClusterProcess cluster, WriteLoad load, Member member, Path program)
            throws IOException, InterruptedException {
        load.awaitMore((long) writesPerSecond * seconds);
        load.takeLongestGapMillis();
        member.replaceProgram(program);
        load.awaitMore((long) writesPerSecond * seconds);
        long gap = load.takeLongestGapMillis();
        List<Long> hashes = cluster.hashes();
        assertThat(hashes).doesNotContain(0L).containsOnly(hashes.get(0));
        load.check();
        System.out.printf("%s starts %s: longest time without a write %d ms%n", member.name(), program, gap);
    }

    /** Waits until the storage has the version, since the earlier version refuses it before. */
    private static void downgrade(ClusterProcess cluster, String version) throws IOException, InterruptedException {
        ClusterProcess.retryUntilSuccess(() -> cluster.member(0).etcdctl("downgrade", "enable", version));
        awaitVersion(cluster, "etcdcluster", version);
        awaitVersion(cluster, "storage", version);
    }

    /** Waits until a field of {@code /version} starts with the prefix on every member. */
    private static void awaitVersion(ClusterProcess cluster, String field, String prefix) {
        String expected = "\"" + field + "\":\"" + prefix;
        for (Member member : cluster.members()) {
            Conditions.retry(expected + " on " + member.name(), () -> version(member), text -> text.contains(expected));
        }
    }

    /** Waits until etcd 3.6 has noticed that all members have its version, and allows another downgrade. */
    private static void awaitEndOfDowngrade(Member member) throws IOException, InterruptedException {
        ClusterProcess.retryUntilSuccess(() -> member.etcdctl("downgrade", "validate", "3.5.0"));
    }

    private static String version(Member member) {
        try (InputStream body =
                URI.create("http://" + member.endpoint() + "/version").toURL().openStream()) {
            return new String(body.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
