/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.digest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCalls;
import dev.quorate.schema.Buckets;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Members apply one log at their own pace, restart, install snapshots and lose calls. In half of the runs one of them
 * writes a wrong row, and an operator then replaces it.
 */
class WriteComparisonModelTest {
    private final Map<Long, Node> nodes = new TreeMap<>();
    private final Set<Long> removed = new HashSet<>();
    private final List<Runnable> delayed = new ArrayList<>();
    private Random random = new Random(0);
    private boolean faults;
    private long victim;
    private long wrongIndex;

    private final class Node implements PeerCalls, WriteComparison.Storage {
        final long id;
        final boolean older;
        Bytes file = Bytes.EMPTY;
        boolean unreadable;
        long applied;
        WriteSums sums = new WriteSums();
        Handler handler = request -> new CompletableFuture<>();
        WriteComparison comparison;

        Node(long id, boolean older, long applied) {
            this.id = id;
            this.older = older;
            this.applied = applied;
            comparison = start();
        }

        WriteComparison start() {
            sums = new WriteSums(8, 4, 64);
            Supplier<Map<Long, String>> names =
                    () -> nodes.keySet().stream().collect(Collectors.toMap(one -> one, one -> "m" + one));
            comparison = new WriteComparison(
                    sums,
                    new WriteComparison.Cluster(7, id, names, removed::contains, () -> applied),
                    this,
                    Metrics.NONE);
            comparison.start(this, Runnable::run, 0);
            return comparison;
        }

        /** A batch has several entries, and rows that depend on the member. */
        void applyUpTo(long index) {
            WriteBatch batch = new WriteBatch();
            while (applied < index) {
                applied++;
                int size = batch.size();
                int bytes = batch.sizeBytes();
                boolean wrong = id == victim && applied == wrongIndex;
                Bytes key = Buckets.longBytes(applied);
                batch.put(Buckets.META, Buckets.TERM, Buckets.longBytes(id));
                batch.put(Buckets.LEASE, key, Buckets.longBytes(id));
                switch (wrong ? (int) (wrongIndex % 3) : -1) {
                    case 0 -> batch.put(Buckets.KEY, key, Bytes.utf8("wrong"));
                    case 1 -> batch.put(Buckets.KEY, key, key).delete(Buckets.LEASE, key);
                    case 2 -> {} // a lost write
                    default -> batch.put(Buckets.KEY, key, key);
                }
                sums.add(applied, batch, size, bytes);
            }
        }

        void install(long sender, long index) {
            try {
                comparison.quarantine().received(sender, index);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            comparison.quarantine().installed(index);
            applied = index;
        }

        List<String> problems() {
            return comparison.quarantine().problems().stream()
                    .map(one -> one.code() + " " + one.subject())
                    .toList();
        }

        @Override
        public CompletionStage<Bytes> call(long memberId, String name, Bytes request, long timeoutNanos) {
            Node peer = Objects.requireNonNull(nodes.get(memberId));
            if (peer.older || (faults && random.nextInt(3) == 0)) {
                return CompletableFuture.failedFuture(
                        new PeerCallException(PeerCallException.Reason.NOT_HANDLED, name));
            }
            WriteComparison caller = comparison;
            CompletableFuture<Bytes> late = new CompletableFuture<>();
            Bytes response = peer.handler.answer(request).toCompletableFuture().join();
            delayed.add(() -> {
                if (comparison == caller) {
                    late.complete(response);
                }
            });
            return late;
        }

        @Override
        public void handle(String name, Handler next) {
            handler = next;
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
            return Bytes.EMPTY;
        }

        @Override
        public void write(Bytes content) {
            if (faults && random.nextInt(3) == 0) {
                throw new UncheckedIOException(new IOException("No space left on device"));
            }
            file = content;
        }
    }

    private void found(int round, boolean withOlder) {
        random = new Random(TestSeed.VALUE + round);
        nodes.clear();
        removed.clear();
        delayed.clear();
        victim = 0;
        int size = 3 + random.nextInt(3);
        for (long id = 1; id <= size; id++) {
            nodes.put(id, new Node(id, withOlder && id == size, 0));
        }
    }

    private void run(int steps, boolean restarts) {
        faults = true;
        for (int step = 0; step < steps; step++) {
            Node node = List.copyOf(nodes.values()).get(random.nextInt(nodes.size()));
            int dice = random.nextInt(20);
            if (dice < 8) {
                node.applyUpTo(node.applied + random.nextInt(12));
            } else if (dice < 13 && !node.older) {
                node.comparison.compare();
            } else if (dice < 18 && !delayed.isEmpty()) {
                delayed.remove(random.nextInt(delayed.size())).run();
            } else if (dice == 18 && restarts) {
                node.applied = Math.max(0, node.applied - random.nextInt(10)); // it replays what was not durable
                node.start();
            } else if (restarts) {
                node.applied += random.nextInt(10); // a snapshot
            }
        }
        faults = false;
    }

    /** All members reach one entry, and the cluster is idle. */
    private long settle() {
        long last =
                nodes.values().stream().mapToLong(node -> node.applied).max().orElseThrow() + 1;
        nodes.values().forEach(node -> node.applyUpTo(last));
        for (int round = 0; round < 4; round++) {
            nodes.values().stream().filter(node -> !node.older).forEach(node -> node.comparison.compare());
            while (!delayed.isEmpty()) {
                delayed.remove(0).run();
            }
        }
        return last;
    }

    @Test
    @Tag("slow")
    void membersThatWriteTheSameReportNothing() {
        for (int round = 0; round < 100; round++) {
            found(round, round % 2 == 0);
            run(600, true);
            settle();
            assertThat(nodes.values())
                    .as("round %d", round)
                    .allMatch(node -> node.problems().isEmpty() && node.file.isEmpty());
        }
    }

    @Test
    @Tag("slow")
    void aWrongWriteIsReportedAcrossRestartsUntilItsMemberIsReplaced() {
        for (int round = 0; round < 100; round++) {
            found(round, false);
            victim = 1L + random.nextInt(nodes.size());
            wrongIndex = 1L + random.nextInt(40);
            run(random.nextInt(100), false);
            Node odd = Objects.requireNonNull(nodes.get(victim));
            odd.applyUpTo(wrongIndex);
            settle();
            run(50, true);
            odd.unreadable = round % 5 == 0;
            nodes.values().forEach(Node::start);
            long last = settle();
            for (Node node : nodes.values()) {
                if (node == odd) {
                    assertThat(node.unreadable || !node.problems().isEmpty())
                            .as("round %d", round)
                            .isTrue();
                } else {
                    assertThat(node.problems()).as("round %d", round).containsExactly("hashes.minority " + victim);
                }
            }

            nodes.remove(victim);
            long next = round % 2 == 0 ? victim : 9; // a snapshot keeps the ID
            if (next != victim) {
                removed.add(victim);
            }
            victim = 0;
            Node successor = new Node(next, false, 0);
            successor.install(nodes.keySet().iterator().next(), last);
            nodes.put(next, successor);
            settle();
            for (Node node : nodes.values()) {
                assertThat(node.problems()).as("round %d", round).isEmpty();
                assertThat(node.comparison.verdicts())
                        .extracting(Verdict::member, Verdict::stands)
                        .containsExactly(tuple(odd.id, false));
            }
        }
    }

    @Test
    void aPeerThatWasAwayTakesOverOnlyOnceItIsKnownToBeNoCopy() {
        for (long sender : List.of(1L, 3L)) {
            nodes.clear();
            List<Node> all = LongStream.rangeClosed(1, 5)
                    .mapToObj(id -> new Node(id, id == 2, 0))
                    .toList();
            all.forEach(node -> nodes.put(node.id, node));
            victim = 1;
            wrongIndex = 3;
            settle();
            all.forEach(node -> node.applyUpTo(4));
            settle();
            Quarantine odd = all.get(0).comparison.quarantine();
            assertThat(nodes.keySet()).filteredOn(odd::mayTakeOver).containsExactly(3L, 4L, 5L);

            Node returned = new Node(2, false, 0);
            returned.install(sender, 5);
            nodes.put(2L, returned);
            settle();
            assertThat(odd.mayTakeOver(2)).isEqualTo(sender != victim);
        }
    }

    @Test
    void noSnapshotOfAnOutvotedMemberIsAcceptedAndAnEarlierCopySharesItsVerdict() {
        found(0, false);
        List<Node> all = LongStream.rangeClosed(1, 5)
                .mapToObj(id -> new Node(id, false, 0))
                .toList();
        all.forEach(node -> nodes.put(node.id, node));
        victim = 1;
        wrongIndex = 3;
        all.get(1).install(1, 4);
        settle();
        all.forEach(Node::start);
        for (Node node : all) {
            assertThat(node.problems()).containsExactly("hashes.minority 1", "hashes.minority 2");
            assertThat(node.comparison.quarantine().isOutvotedAlone()).isFalse();
            assertThatThrownBy(() -> node.install(2, 9)).hasMessageContaining("outvoted");
        }
    }

    @Test
    void namesTheEntryAndOutvotesNoOneWithoutAMajority() {
        found(0, false);
        nodes.keySet().retainAll(Set.of(1L, 2L));
        nodes.put(3L, new Node(3, true, 0));
        victim = 2;
        wrongIndex = 3;
        nodes.values().forEach(node -> node.applyUpTo(4));
        settle();
        assertThat(Objects.requireNonNull(nodes.get(1L)).comparison.quarantine().problems())
                .extracting(Problem::code, Problem::cause)
                .containsExactly(tuple("hashes.differ", "for entry 3 of the log, m2 has written other data than m1"));
    }
}
