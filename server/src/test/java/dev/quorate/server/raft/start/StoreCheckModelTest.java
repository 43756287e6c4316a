/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.server.raft.start.StoreClaim.Kind;
import dev.quorate.server.raft.start.StoreClaim.Reaction;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Instances with one list start, pause and are killed in any order, and their calls are delayed and time out. Their
 * directories are empty, plain stores, copies of each other or members of one cluster. The promise: no instance without
 * data and no plain store begins to serve while another store serves under the list, if one of the two is plain. A
 * member of a cluster starts without asking, so it counts only if it has started first. Embedded instances also begin
 * no store beside one that serves without a peer port.
 */
class StoreCheckModelTest {
    private static final long PLAIN_ID = 0x8e9e05c52164694dL;
    private static final long CLUSTER_ID = 7;

    @Test
    void noInstanceBeginsToServeBesideAPlainStore() {
        Set<String> outcomes = new HashSet<>();
        for (int seed = 0; seed < 3_000; seed++) {
            new World(seed, outcomes).run();
        }
        assertThat(outcomes)
                .containsExactlyInAnyOrder(
                        "EMPTY serves",
                        "EMPTY yields",
                        "STARTING_PLAIN serves",
                        "STARTING_PLAIN yields",
                        "MEMBER serves",
                        "both report");
    }

    @Test
    void anEmbeddedInstanceJoinsOnlyItsOwnClusterWithoutAllAnswers() {
        StoreCheck check = new StoreCheck(new StoreClaim(Kind.EMPTY, 1, 1, 1, "c"), List.of("a", "b"), true);
        check.answered("a", check.round(), new StoreClaim(Kind.MEMBER, 2, 2, 2, "a"));
        check.answered("b", check.round(), new StoreClaim(Kind.EMPTY, 1, 3, 3, "b"));
        assertThat(check.tryServe()).isFalse();
        check.answered("b", check.round(), new StoreClaim(Kind.MEMBER, 1, 3, 3, "b"));
        assertThat(check.tryServe()).isTrue();
    }

    private static final class Start {
        final int place;
        final Kind began;
        final StoreCheck check;
        final Set<Integer> asking = new HashSet<>();
        boolean serves;
        boolean refused;
        boolean paused;
        boolean reports;

        Start(int place, StoreClaim claim, List<String> others, boolean embedded) {
            this.place = place;
            began = claim.kind();
            check = new StoreCheck(claim, others, embedded);
        }

        boolean startedBefore(Start other) {
            return check.own().startId() < other.check.own().startId();
        }

        boolean isPlain() {
            return began == Kind.STARTING_PLAIN;
        }
    }

    private static final class World {
        private final int seed;
        private final Random random;
        private final Set<String> outcomes;
        private final Kind[] directories;
        private final @Nullable Start[] running;
        private final List<Runnable> inFlight = new ArrayList<>();
        private final boolean embedded;
        private final int hidden; // the place of a plain store that serves without a port, or -1
        private long starts;
        private boolean formed; // the cluster has served, so an empty instance only joins it

        World(int seed, Set<String> outcomes) {
            this.seed = seed;
            this.outcomes = outcomes;
            random = new Random(seed * 0x9e3779b97f4a7c15L);
            directories = new Kind[2 + random.nextInt(4)];
            running = new Start[directories.length];
            List<Kind> kinds = List.of(Kind.EMPTY, Kind.EMPTY, Kind.EMPTY, Kind.STARTING_PLAIN, Kind.MEMBER);
            places().forEach(place -> directories[place] = kinds.get(random.nextInt(kinds.size())));
            embedded = seed % 2 == 0;
            hidden = seed % 8 == 0 ? 0 : -1;
        }

        void run() {
            for (int step = 0; step < 300; step++) {
                step(random.nextInt(running.length), random.nextInt(running.length));
            }
            settle();
            List<Start> serving = all().stream().filter(one -> one.serves).toList();
            boolean split = serving.size() > 1 && serving.stream().anyMatch(Start::isPlain);
            if (split) {
                assertThat(serving).as("seed %d: both sides report", seed).allMatch(one -> one.reports);
                outcomes.add("both report");
            }
            if (!embedded || all().size() == running.length) {
                assertThat(all()).as("seed %d: no start hangs", seed).allMatch(one -> one.serves);
            }
        }

        private void step(int place, int other) {
            Start one = running[place];
            int choice = random.nextInt(100);
            if (choice < 45 && !inFlight.isEmpty()) {
                inFlight.remove(random.nextInt(inFlight.size())).run();
            } else if (one == null) {
                if (choice == 99 && directories[other] == Kind.STARTING_PLAIN) {
                    directories[place] = Kind.STARTING_PLAIN; // a copy
                } else if (choice > 88 && place != hidden) {
                    start(place);
                }
            } else if (choice > 97 || (one.refused && choice > 80)) {
                running[place] = null;
            } else if (choice > 94) {
                one.paused = !one.paused;
            } else if (choice > 80) {
                tryServe(one);
            } else {
                ask(one, other);
            }
        }

        /** Without faults, each instance comes to serve or to be refused. */
        private void settle() {
            all().forEach(one -> one.paused = false);
            for (int round = 0; round < 6; round++) {
                all().forEach(one -> places().forEach(other -> ask(one, other)));
                while (!inFlight.isEmpty()) {
                    inFlight.remove(0).run();
                }
                all().forEach(this::tryServe);
                all().stream().filter(one -> one.refused).forEach(one -> running[one.place] = null);
            }
        }

        private void start(int place) {
            boolean plain = directories[place] == Kind.STARTING_PLAIN;
            StoreClaim claim = new StoreClaim(
                    directories[place], plain ? PLAIN_ID : CLUSTER_ID, plain ? PLAIN_ID : place + 1, ++starts, "");
            // Its own URL is listed too, as when two names lead to one instance.
            running[place] =
                    new Start(place, claim, places().mapToObj(String::valueOf).toList(), embedded);
            if (claim.kind() == Kind.MEMBER) {
                tryServe(Objects.requireNonNull(running[place]));
            }
        }

        private void ask(Start one, int place) {
            if (one.paused || !one.asking.add(place)) {
                return;
            }
            String url = String.valueOf(place);
            int round = one.check.round();
            StoreClaim request = one.check.own();
            inFlight.add(() -> {
                Start other = running[place];
                if (place == one.place && other != one) {
                    return; // a call within one process does not outlive it
                }
                Runnable result;
                if (other != null && other.paused && !embedded) {
                    result = () -> {}; // a server makes no promise about a peer that hangs
                } else if (other == null || other.paused) {
                    result = () -> one.check.unanswered(url, round, false);
                } else {
                    act(other, other.check.called(request), one);
                    StoreClaim answer = other.check.own();
                    result = () -> act(one, one.check.answered(url, round, answer), other);
                }
                inFlight.add(() -> {
                    one.asking.remove(place);
                    result.run();
                });
            });
        }

        private void act(Start one, Reaction reaction, Start cause) {
            if (reaction == Reaction.YIELD) {
                assertThat(one.serves)
                        .as("seed %d: a running member stays", seed)
                        .isFalse();
                assertThat(one.isPlain() ? cause.serves || cause.isPlain() : cause.serves && cause.isPlain())
                        .as("seed %d: %s yields to %s", seed, one.began, cause.began)
                        .isTrue();
                assertThat(cause).isNotSameAs(one);
                one.refused = true;
                outcomes.add(one.began + " yields");
            } else if (reaction == Reaction.REPORT) {
                assertThat(cause != one && (one.isPlain() || cause.isPlain()))
                        .as("seed %d: one cluster reports nothing", seed)
                        .isTrue();
                assertThat(cause.serves)
                        .as("seed %d: a store that may still yield is no split brain", seed)
                        .isTrue();
                one.reports = true;
            }
        }

        private void tryServe(Start one) {
            if (one.serves || one.paused || !one.check.tryServe()) {
                return;
            }
            assertThat(one.refused).as("seed %d: a refusal is final", seed).isFalse();
            if (one.began != Kind.MEMBER && !(embedded && one.began == Kind.EMPTY && formed)) {
                assertThat(hidden)
                        .as("seed %d: %s begins beside a hidden store", seed, one.began)
                        .isNegative();
                assertThat(all())
                        .filteredOn(other -> other.began != Kind.MEMBER || other.startedBefore(one))
                        .as("seed %d: %s begins to serve", seed, one.began)
                        .noneMatch(other -> other.serves && (one.isPlain() || other.isPlain()));
            }
            one.serves = true;
            formed |= !one.isPlain();
            outcomes.add(one.began + " serves");
            if (one.began == Kind.EMPTY && random.nextBoolean()) {
                directories[one.place] = Kind.MEMBER; // it has been in an election
            }
        }

        private IntStream places() {
            return IntStream.range(0, running.length);
        }

        private List<Start> all() {
            return places().mapToObj(place -> running[place])
                    .filter(Objects::nonNull)
                    .toList();
        }
    }
}
