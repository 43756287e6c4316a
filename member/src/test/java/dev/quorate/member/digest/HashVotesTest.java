/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.digest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.problem.Blame;
import dev.quorate.api.problem.DataOrigin;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCalls;
import dev.quorate.schema.Buckets;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Members copy each other's data, and member 1 judges their hashes. All members restart before each check. */
class HashVotesTest {
    private final List<Node> nodes = new ArrayList<>();
    private long index = 10; // also the revision

    private final class Node implements PeerCalls, WriteComparison.Storage {
        final long id = nodes.size() + 1L;
        final Map<String, Handler> handlers = new TreeMap<>();
        Bytes file = Bytes.EMPTY;
        Bytes lifts = Bytes.EMPTY;
        boolean older;
        boolean unreadable;
        int hash;
        WriteSums sums = new WriteSums(8, 4, 8);
        WriteComparison comparison = start();

        WriteComparison start() {
            Supplier<Map<Long, String>> names =
                    () -> nodes.stream().collect(Collectors.toMap(one -> one.id, one -> "m" + one.id));
            comparison = new WriteComparison(
                    sums, new WriteComparison.Cluster(7, id, names, none -> false, () -> index), this, Metrics.NONE);
            comparison.start(this, Runnable::run, 0);
            return comparison;
        }

        void copy(Node sender) throws IOException {
            comparison.quarantine().received(sender.id, index + 1);
            comparison.quarantine().installed(index + 1);
            index++;
            hash = sender.hash;
        }

        void lift(long member) {
            lifts = ComparisonRecord.decode(file).lifting(member);
            start().compare();
        }

        @Override
        public CompletionStage<Bytes> call(long memberId, String name, Bytes request, long timeoutNanos) {
            return node(memberId).older
                    ? CompletableFuture.failedFuture(new PeerCallException(PeerCallException.Reason.NOT_HANDLED, name))
                    : Objects.requireNonNull(node(memberId).handlers.get(name)).answer(request);
        }

        @Override
        public void handle(String name, Handler handler) {
            handlers.put(name, handler);
        }

        @Override
        public Bytes read() {
            if (unreadable) {
                throw new UncheckedIOException(new IOException("its checksum is wrong"));
            }
            return file;
        }

        @Override
        public Bytes readLifts() {
            return lifts;
        }

        @Override
        public void write(Bytes content) {
            file = content;
        }
    }

    private Node node(long id) {
        return nodes.get((int) id - 1);
    }

    private void cluster(int... hashes) {
        nodes.clear();
        for (int hash : hashes) {
            nodes.add(new Node());
            node(nodes.size()).hash = hash;
        }
    }

    private Map<Long, Blame.Hash> hashes() {
        return nodes.stream().collect(Collectors.toMap(one -> one.id, one -> new Blame.Hash(index, 0, one.hash, true)));
    }

    private Map<Long, HashVotes.Witness> witnesses() {
        return node(1).comparison.votes().witnesses(() -> index).join();
    }

    private List<Long> alarms(Map<Long, HashVotes.Witness> before, Map<Long, Blame.Hash> hashes) {
        List<Long> alarms = new ArrayList<>();
        node(1).comparison.votes().judge(before, hashes, false, alarms::add).join();
        return alarms;
    }

    private List<Long> check() {
        index++;
        nodes.forEach(Node::start);
        return alarms(witnesses(), hashes());
    }

    private List<String> problems() {
        nodes.forEach(one -> one.comparison.compare());
        return nodes.stream()
                .flatMap(one -> one.comparison.quarantine().problems().stream())
                .map(one -> one.code() + " " + one.subject())
                .distinct()
                .toList();
    }

    @Test
    void aBlamedLeaderIsOutvotedUntilItInstallsASnapshot() throws IOException {
        cluster(9, 0, 0);
        assertThat(check()).containsExactly(1L);
        assertThat(node(1).comparison.quarantine().maySend()).isFalse();
        assertThat(node(1).comparison.quarantine().mayTakeOver(2)).isTrue();
        assertThatThrownBy(() -> node(2).copy(node(1))).hasMessageContaining("outvoted");
        assertThat(check()).containsExactly(1L);
        assertThat(problems()).containsExactly("hashes.minority 1");

        node(1).copy(node(2));
        assertThat(check()).isEmpty();
        assertThat(problems()).isEmpty();
    }

    @Test
    void aChainOfCopiesCountsOnce() throws IOException {
        cluster(9, 0, 0, 0, 0);
        for (int id = 2; id <= 4; id++) {
            node(id).copy(node(id - 1L));
        }
        assertThat(check()).containsExactly(0L);
        assertThat(check()).as("after the copies have equalled each other").containsExactly(0L);
        assertThat(problems()).isEmpty();
    }

    @Test
    void aCopyVotesOnceItHasEqualledTheAccused() throws IOException {
        cluster(0, 0, 0);
        node(2).copy(node(1));
        assertThat(check()).isEmpty();
        node(3).hash = 9;
        assertThat(check()).containsExactly(3L);
    }

    @Test
    void onlyTheHashOfACompactionIsOfTheDataBeforeASnapshot() {
        cluster(0, 0, 0);
        nodes.forEach(Node::start);
        node(3).comparison.quarantine().installing(5);
        for (long compacted : List.of(4L, 5L)) {
            Blame.Hash good = new Blame.Hash(5, compacted, 0, true);
            Map<Long, Blame.Hash> all = Map.of(1L, good, 2L, good, 3L, new Blame.Hash(5, compacted, 9, true));
            assertThat(alarms(witnesses(), all)).isEqualTo(compacted == 5 ? List.of(3L) : List.of());
        }
    }

    /** Checks the hashes of a compaction that lies before any wrong row. */
    private void checkCompaction(long revision) {
        Blame.Hash hash = new Blame.Hash(revision, 0, 0, true);
        assertThat(alarms(witnesses(), Map.of(1L, hash, 2L, hash, 3L, hash))).isEmpty();
    }

    @Test
    void aCompactionBeforeTheSnapshotGivesACopyNoVote() throws IOException {
        cluster(9, 0, 0);
        node(2).copy(node(1));
        checkCompaction(5);
        assertThat(check()).containsExactly(0L);
    }

    @Test
    void aCompactionAfterTheSnapshotGivesACopyItsVote() throws IOException {
        cluster(0, 0, 0);
        node(2).copy(node(1));
        checkCompaction(5);
        index += 10;
        checkCompaction(index - 5);
        node(3).hash = 9;
        assertThat(check()).containsExactly(3L);
    }

    @Test
    void aCompactionBeforeTheVerdictDoesNotUndoItsLift() {
        cluster(9, 0, 0);
        check();
        node(1).lift(1);
        checkCompaction(5);
        assertThat(check()).containsExactly(0L);
        assertThat(problems()).containsExactly("hashes.differ 1");
    }

    @Test
    void aCopyOfTheAccusedVotesBesideAnotherSource() throws IOException {
        cluster(0, 0, 0);
        node(2).copy(node(1));
        node(1).hash = 9;
        assertThat(check()).containsExactly(1L);
    }

    @Test
    void copiesOfOneFaultNeverOutvoteGoodData() throws IOException {
        Random random = new Random(TestSeed.VALUE);
        for (int round = 0; round < 20; round++) {
            cluster(new int[3 + random.nextInt(3)]);
            for (int step = 0; step < 12; step++) {
                Node one = nodes.get(random.nextInt(nodes.size()));
                Node other = nodes.get(random.nextInt(nodes.size()));
                if (step == 4) {
                    one.hash = 9;
                } else if (one == other) {
                    assertThat(check()).as("round %d", round).allMatch(id -> id == 0 || node(id).hash == 9);
                } else if (!one.comparison.quarantine().isOutvoted(other.id)) {
                    one.copy(other);
                }
            }
        }
    }

    @Test
    void dataOfUnknownOriginHasNoVote() {
        cluster(0, 0, 9);
        node(2).older = true;
        assertThat(check()).containsExactly(0L);
        node(2).older = false;
        node(2).unreadable = true;
        assertThat(check()).containsExactly(0L);
        assertThat(problems()).isEmpty();
    }

    @Test
    void membersWithoutAHashCountTowardsTheSize() {
        cluster(0, 0, 9, 0);
        Map<Long, Blame.Hash> hashes = new TreeMap<>(hashes());
        hashes.remove(4L);
        assertThat(alarms(witnesses(), hashes)).containsExactly(0L);
    }

    @Test
    void aHashOfReplacedDataIsIgnored() throws IOException {
        cluster(0, 0, 9);
        Map<Long, HashVotes.Witness> before = witnesses();
        Map<Long, Blame.Hash> former = hashes();
        node(3).copy(node(1));
        assertThat(alarms(before, former)).isEmpty();
        node(3).comparison.quarantine().installing(index);
        assertThat(alarms(witnesses(), former))
                .as("the hash of an earlier compaction")
                .isEmpty();
    }

    @Test
    void aLiftedVerdictReturnsOnlyForANewDifference() throws IOException {
        cluster(9, 0, 0);
        check();
        node(2).lift(1);
        assertThat(check()).containsExactly(0L);
        assertThat(problems()).containsExactly("hashes.differ 1");
        node(2).copy(node(1));
        assertThat(check()).containsExactly(0L);
        node(3).copy(node(1));
        assertThat(check()).isEmpty();
        assertThat(problems()).isEmpty();

        node(1).hash = 8;
        assertThat(check()).containsExactly(1L);
        assertThat(problems()).containsExactly("hashes.minority 1");
    }

    @Test
    void aWriteThatDependsOnAcceptedDataBringsNoVerdict() {
        cluster(9, 0, 0);
        check();
        node(1).lift(1);
        index += 5;
        for (Node node : nodes) {
            node.sums.add(index - 1, new WriteBatch(), 0, 0);
            node.sums.add(
                    index, new WriteBatch().put(Buckets.KEY, Bytes.utf8("a"), Buckets.longBytes(node.hash)), 0, 0);
        }
        assertThat(problems()).containsOnly("hashes.differ 1", "hashes.differ 2", "hashes.differ 3");
    }

    @Test
    void theDifferenceAfterALiftEndsWhenTheAcceptedDataIsReplaced() throws IOException {
        cluster(9, 0, 0);
        check();
        node(1).lift(1);
        node(1).copy(node(2));
        assertThat(problems()).isEmpty();
    }

    @Test
    void opensTheRecordWithMatchedPeers() {
        Bytes saved = Bytes.wrap(HexFormat.of().parseHex("2204080b100332040802100538011801"));
        ComparisonRecord record = ComparisonRecord.decode(saved);
        assertThat(record.encode()).isEqualTo(saved);
        assertThat(record.origin().text()).isEqualTo("b:3 2:5");
        assertThat(DataOrigin.parse("b:3 2:5")).contains(new DataOrigin(11, 3, Map.of(2L, 5L)));
        assertThat(List.of("", "1", "1:", "1:2 3", "x:1", "1:" + "f".repeat(17)))
                .allMatch(text -> DataOrigin.parse(text).isEmpty());
    }
}
