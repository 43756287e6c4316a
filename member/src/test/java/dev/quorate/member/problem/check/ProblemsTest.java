/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.problem.check;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.problem.StoreSpace;
import dev.quorate.api.storage.memory.MapStorageEngine;
import dev.quorate.member.problem.ProblemList;
import dev.quorate.member.replication.Replication;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.RetriedWork;
import dev.quorate.membership.Membership;
import dev.quorate.raft.spi.Consensus;
import dev.quorate.raft.spi.ConsensusStatus;
import dev.quorate.schema.Buckets;
import dev.quorate.watch.WatchHub;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.slf4j.helpers.NOPLogger;

class ProblemsTest {
    private long seconds;
    private final Clock clock = new Clock() {
        @Override
        public long monotonicNanos() {
            return TimeUnit.SECONDS.toNanos(seconds);
        }

        @Override
        public long wallMillis() {
            return 1000 * seconds;
        }
    };

    @Test
    void keepsTheStartOfAProblemAndRemembersItsEndForAnHour() {
        List<Problem> found = new ArrayList<>(List.of(ProblemCode.DISK_FULL.of("a")));
        ProblemList list = new ProblemList(clock, Metrics.NONE);
        list.watch(() -> found);
        seconds = 1;
        list.poll();
        seconds = 2;
        found.set(0, ProblemCode.DISK_FULL.of("b"));
        assertThat(list.poll())
                .extracting(Problem::cause, Problem::since, Problem::isCurrent)
                .containsExactly(tuple("b", Instant.ofEpochSecond(1), true));

        found.clear();
        seconds = 3;
        assertThat(list.poll()).extracting(Problem::ended).containsExactly(Instant.ofEpochSecond(3));
        found.add(ProblemCode.DISK_FULL.of("c"));
        seconds = 4;
        assertThat(list.poll()).extracting(Problem::since).containsExactly(Instant.ofEpochSecond(4));
        found.clear();
        list.poll();
        seconds += 3599;
        assertThat(list.poll()).hasSize(1);
        seconds++;
        assertThat(list.poll()).isEmpty();
    }

    @Test
    void isBoundedSurvivesAFailingCheckAndAsksNoneAfterItIsClosed() {
        ProblemList list = new ProblemList(clock, Metrics.NONE);
        AtomicInteger polls = new AtomicInteger();
        list.watch(() -> {
            throw new IllegalStateException("broken");
        });
        list.watch(() -> Stream.generate(() -> ProblemCode.MEMBERS_TLS.of("p" + polls.incrementAndGet(), "c"))
                .limit(500)
                .toList());
        for (int i = 0; i < 5; i++) {
            assertThat(list.poll())
                    .hasSizeBetween(128, 256)
                    .first()
                    .extracting(Problem::cause)
                    .isEqualTo("a check has failed: broken");
        }
        list.close();
        list.poll();
        assertThat(polls).hasValue(2500);
    }

    @Test
    void findsADiskThatTurnsSlowAfterManyFastSyncsAndForgetsIt() {
        SlowSyncs syncs = new SlowSyncs(clock);
        IntStream.range(0, 100_000).forEach(i -> syncs.add(1_000_000));
        IntStream.range(0, 4).forEach(i -> syncs.add(600_000_000));
        assertThat(syncs.problems()).isEmpty();
        seconds = 100;
        syncs.add(600_000_000);
        assertThat(syncs.problems()).singleElement().matches(ProblemCode.DISK_SLOW::is);
        seconds = 301;
        assertThat(syncs.problems()).isEmpty();
    }

    @Test
    void reportsAConnectionThatKeepsBreakingButNotAPeerThatRestarts() {
        Membership none = Membership.restore(new MapStorageEngine(Buckets.ALL));
        PeerProblems peers = new PeerProblems(clock, 1000);
        for (; seconds < 15; seconds += 5) {
            assertThat(peers.problems(none)).isEmpty();
            for (long id : new long[] {10, 10, 10, 11}) {
                peers.streamLost(id);
                peers.reset(id);
            }
            peers.connectFailed(11, "Connection refused");
            peers.reset(11);
        }
        assertThat(peers.problems(none))
                .containsExactly(
                        ProblemCode.MEMBERS_UNSTABLE.of("a", "lost the Raft stream with a 3 times in a minute"));
        seconds += 60;
        assertThat(peers.problems(none)).isEmpty();
    }

    @Test
    void reportsAWatchStreamThatFallsBehindButNotOneThatCatchesUp() {
        WatcherProblems watchers = new WatcherProblems(Caller::address);
        List<Problem> found = List.of();
        for (; seconds <= 10; seconds++) {
            assertThat(found).isEmpty();
            found = watchers.problems(
                    List.of(
                            new WatchHub.Usage(1, Caller.client("", "", "a"), 1, Bytes.utf8("/a"), 900 - seconds),
                            new WatchHub.Usage(2, Caller.client("", "", "b"), 1, Bytes.utf8("/b"), 100 + seconds)),
                    new MemoryShare(1 << 20),
                    clock.monotonicNanos());
        }
        assertThat(found).extracting(Problem::details).containsExactly("the slowest is from b, which watches \"/b\"");
    }

    @Test
    void namesTheLongestPrefixesThatHaveMuchOfTheWeight() {
        Prefixes prefixes = new Prefixes();
        for (int i = 0; i < 60; i++) {
            prefixes.add(Bytes.utf8("/registry/events/" + i + "/e"), 1);
        }
        prefixes.add(Bytes.utf8("/hot"), 30);
        prefixes.add(Bytes.utf8("/registry/pods/p"), 10);
        assertThat(prefixes.describe("it"))
                .isEqualTo("\"/registry/events/\" has about 60 % of it, \"/hot\" has about 30 % of it");
    }

    @Test
    void aStartingPeerStaysUnreachableUntilItsRejectionHasLasted() {
        Membership none = Membership.restore(new MapStorageEngine(Buckets.ALL));
        PeerProblems peers = new PeerProblems(clock, 1000);
        peers.connectFailed(10, "Connection refused");
        for (seconds = 5; seconds < 8; seconds++) {
            peers.connectFailed(10, "cluster ID mismatch");
            assertThat(peers.problems(none)).singleElement().matches(ProblemCode.MEMBERS_UNREACHABLE::is);
        }
        assertThat(peers.problems(none)).singleElement().matches(ProblemCode.MEMBERS_MISMATCH::is);
        assertThat(peers.problems(none).getFirst().remedy())
                .as("a second restore would discard the writes of a side that serves")
                .containsSubsequence("already serve, restore nothing", "restore all");
    }

    @Test
    void reportsAPeerAfterAGracePeriodWithItsMostTellingError() {
        Membership none = Membership.restore(new MapStorageEngine(Buckets.ALL));
        PeerProblems peers = new PeerProblems(clock, 1000);
        peers.connectFailed(10, "Connection refused");
        assertThat(peers.problems(none)).isEmpty();
        seconds = 3;
        peers.connectFailed(10, "remote error: tls: bad certificate");
        peers.connectFailed(10, "Connection was closed");
        seconds = 6;
        peers.connectFailed(10, "remote error: tls: bad certificate");
        peers.connectFailed(10, "Connection was closed");
        assertThat(peers.problems(none))
                .containsExactly(
                        ProblemCode.MEMBERS_TLS.of("a", "cannot connect to a: remote error: tls: bad certificate"));
        seconds = 10;
        peers.connectFailed(10, "Connection refused");
        assertThat(peers.problems(none)).singleElement().matches(ProblemCode.MEMBERS_UNREACHABLE::is);
        peers.reset(10);
        assertThat(peers.problems(none)).isEmpty();

        for (long millis : new long[] {900, 900, 1, 900, 900}) {
            peers.roundTrip(10, TimeUnit.MILLISECONDS.toNanos(millis));
            assertThat(peers.problems(none)).isEmpty();
        }
        peers.roundTrip(10, TimeUnit.MILLISECONDS.toNanos(900));
        peers.clockDrift(10, -5000);
        assertThat(peers.problems(none))
                .extracting(Problem::cause)
                .containsExactly("measured a round trip of 900 ms to a", "found the clock of a 5 s ahead");
    }

    @Test
    @SuppressWarnings("NullAway") // the work needs only the clock and the list
    void listsWorkOnlyWhileItKeepsFailing() {
        Environment environment = new Environment(
                clock, Metrics.NONE, null, null, null, null, null, null, null, new ProblemList(clock, Metrics.NONE));
        RetriedWork work = new RetriedWork(NOPLogger.NOP_LOGGER, "work");
        work.listIn(environment);
        work.report(new IOException("no"));
        assertThat(environment.problems().poll()).isEmpty();
        seconds = 10;
        work.report(new IOException("still no"));
        assertThat(environment.problems().poll())
                .extracting(Problem::cause)
                .containsExactly("it keeps failing to work: still no");
        seconds = 30;
        assertThat(environment.problems().poll()).noneMatch(Problem::isCurrent);
    }

    @Test
    @SuppressWarnings("NullAway") // the work needs only the clock, the list and the log's status
    void listsTheWorkOfALeaderOnlyWhileItKeepsFailingInOneTerm() {
        Environment environment = new Environment(
                clock, Metrics.NONE, null, null, null, null, null, null, null, new ProblemList(clock, Metrics.NONE));
        AtomicReference<ConsensusStatus> status = new AtomicReference<>();
        RetriedWork work = new RetriedWork(NOPLogger.NOP_LOGGER, "work");
        Consensus log = (Consensus) Proxy.newProxyInstance(
                Consensus.class.getClassLoader(),
                new Class<?>[] {Consensus.class},
                (proxy, method, none) -> status.get());
        work.listWhileLeading(
                environment, new Replication(log, null, null, null, null, null, null, null, null)::leadingTerm);
        long[][] leadersAndTerms = {{1, 1}, {2, 2}, {2, 2}, {1, 3}, {1, 4}};
        for (long[] each : leadersAndTerms) {
            seconds += 76;
            status.set(new ConsensusStatus(1, each[0], each[1], 0, 0, 0));
            work.report(new IOException("timed out"));
            assertThat(environment.problems().poll()).isEmpty();
        }

        seconds += 76;
        work.report(new IOException("timed out"));
        assertThat(environment.problems().poll()).singleElement().matches(Problem::isCurrent);
        seconds++;
        status.set(new ConsensusStatus(1, 2, 5, 0, 0, 0));
        assertThat(environment.problems().poll()).noneMatch(Problem::isCurrent);
    }

    @Test
    void theManualFreesSpaceWithTheCommandsOfTheRemedies() throws IOException {
        String runbook = Files.readString(Path.of("../docs/operators/maintenance.md"));
        assertThat(runbook.replace("$rev", "42").replaceAll("&&\\s+", "&& "))
                .contains(StoreSpace.compaction(42) + " && quoratectl alarm disarm\n");
    }
}
