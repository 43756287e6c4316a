/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Cluster;
import dev.quorate.api.model.Member;
import dev.quorate.api.seed.Tally;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Several operators add and remove voters at nearly the same time, each at another member, while a minority of the
 * voters is lost for good. Each change must be checked against the configuration that it changes: the voters that are
 * not lost remain a quorum, and a change that was rejected as unsafe is not applied.
 */
final class OverlappingChanges implements AutoCloseable {
    private static final int ROUND_EVENTS = 1_000;
    private static final int VOTERS_MIN = 4;

    /** The conditional rules. */
    enum Check {
        QUORUM_WITH_LOST_VOTER,
        REJECTED_ADDITION
    }

    final Tally<Check> tally = new Tally<>(Check.class);
    private final ServerSimulation world;
    private final Set<Long> lost = new HashSet<>(); // lookups only
    private int urls;
    private int accepted;
    private int rejected;

    OverlappingChanges(long seed) {
        world = new ServerSimulation(seed, VOTERS_MIN + Math.floorMod(seed, 2));
        world.network().delayLinks();
    }

    int accepted() {
        return accepted;
    }

    String run(int events) {
        for (int round = 0; round < events / ROUND_EVENTS; round++) {
            List<Long> voters = voters(world.awaitLeader());
            if (voters.size() >= VOTERS_MIN && isQuorum(voters, 1)) {
                lose(world.anyOther(null).host());
                world.awaitLeader();
            }
            overlap(voters);
        }
        world.run(0);
        return world.summary() + ", " + accepted + " changes accepted and " + rejected + " rejected";
    }

    private void lose(ServerMember member) {
        lost.add(member.id());
        member.retire();
        member.crash(world);
    }

    private void overlap(List<Long> voters) {
        List<CompletableFuture<?>> requests = new ArrayList<>();
        List<String> unsafe = new ArrayList<>(); // peer URLs of rejected additions
        if (world.dice(2) == 0) {
            world.network().holdChanges();
        }
        for (int i = 2 + world.dice(2); i > 0; i--) {
            Cluster cluster = world.anyOther(null).services().cluster();
            String url = "http://new" + ++urls + ":2380";
            long target = voters.get(world.dice(voters.size()));
            boolean adds = voters.size() < VOTERS_MIN ? !lost.contains(target) : world.dice(6) == 0;
            CompletableFuture<?> request = adds ? cluster.memberAdd(List.of(url), false) : cluster.memberRemove(target);
            requests.add(request.whenComplete((answer, failure) -> {
                if (failure == null) {
                    accepted++;
                } else if (EtcdException.causeOf(failure) instanceof EtcdException known
                        && known.is(EtcdError.UNHEALTHY)) {
                    rejected++;
                    tally.countIf(Check.REJECTED_ADDITION, adds);
                    unsafe.add(url);
                }
            }));
            world.steps(world.dice(3) * world.dice(60));
        }
        do {
            world.steps(world.dice(ROUND_EVENTS / 2));
        } while (world.network().releaseChange());
        world.steps(ROUND_EVENTS / 2);
        for (int i = 0; i < 100 && !requests.stream().allMatch(CompletableFuture::isDone); i++) {
            world.pass(100);
        }
        world.pass(100);
        // A new member may still have an earlier configuration, or none.
        ServerProcess life = Collections.max(
                world.others(null), Comparator.comparingLong(any -> any.status().appliedIndex()));
        tally.countIf(Check.QUORUM_WITH_LOST_VOTER, voters(life).stream().anyMatch(lost::contains));
        world.rules().require(isQuorum(voters(life), 0), "membership changes keep the quorum", life, voters(life));
        world.rules()
                .require(
                        members(life).stream().noneMatch(member -> unsafe.containsAll(member.peerUrls())),
                        "a rejected membership change is not applied",
                        life);
    }

    /** Returns whether the voters that are not lost remain a quorum after some more losses. */
    private boolean isQuorum(List<Long> voters, int losses) {
        return voters.stream().filter(id -> !lost.contains(id)).count() - losses > voters.size() / 2;
    }

    private static List<Member> members(ServerProcess life) {
        return life.member().membership().members();
    }

    private static List<Long> voters(ServerProcess life) {
        return members(life).stream().map(Member::id).toList();
    }

    @Override
    public void close() {
        world.close();
    }
}
