/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.seed.Tally;
import dev.quorate.server.simulation.ScriptedCluster.Snapshot;
import dev.quorate.server.simulation.StartupRules.Kind;
import java.util.ArrayList;
import java.util.List;

/**
 * Random startups of up to five members without the autopilot, from one seed. Each round draws the origin of each
 * directory, the settings, and the order of the startups, while processes crash at any step. The
 * {@link StartupOperator} then follows the advice, which must end in one healthy cluster.
 */
final class StartupSimulation implements AutoCloseable {
    private static final int[] SIZES = {1, 2, 3, 3, 3, 3, 4, 5, 5};

    private final ScriptedCluster cluster;
    private final List<ScriptedMember> members;
    private final List<Snapshot> snapshots = new ArrayList<>();
    private int tokens;

    /** What happens to a machine before its next startup. */
    private enum Change {
        RESTART,
        EARLIER_RELEASE,
        WIPE,
        WIPE_AND_LIST_ALL,
        OTHER_TOKEN,
        COPY,
        RUN_ALONE,
        RESTORE_ALONE,
        FORCE,
        DROP_FLAG
    }

    StartupSimulation(long seed) {
        cluster = new ScriptedCluster(seed, SIZES[Math.floorMod(seed, SIZES.length)]);
        members = cluster.members;
    }

    /** Runs rounds until a number of events has happened. Returns the trace hash and the counts. */
    String run(int events) {
        boolean embedded = cluster.dice(3) == 0;
        members.forEach(member -> member.embedded(embedded));
        cluster.crashes = true;
        do {
            drawDirectories();
            startInAnyOrder();
            if (cluster.dice(4) == 0) { // a second mistake, before the first one is repaired
                changeSome();
                startInAnyOrder();
            }
            cluster.followAdvice();
            snapshots.add(cluster.save(any(members)));
            cluster.pass(cluster.dice(2 * ScriptedCluster.ELECTION_MILLIS));
        } while (cluster.events() < events);
        return cluster.summary();
    }

    Tally<Kind> tally() {
        return cluster.tally;
    }

    private void drawDirectories() {
        int draw = snapshots.isEmpty() ? -1 : cluster.dice(9);
        switch (draw) {
            case 0, 1 -> restoreSome();
            case 2 -> shrink();
            case 3 -> members.forEach(ScriptedMember::stop);
            case 4 -> growFromOne();
            default -> {}
        }
        changeSome();
    }

    private void changeSome() {
        Change common = any(List.of(Change.values())); // an operator tends to repeat a mistake
        int percent = any(List.of(0, 30, 30, 60, 100));
        for (ScriptedMember member : shuffled()) {
            if (cluster.dice(100) < percent) {
                change(member, cluster.dice(2) == 0 ? common : any(List.of(Change.values())));
            }
        }
    }

    /** Restores most members with one ID. Each other member keeps its directory, or gets an ID of its own. */
    private void restoreSome() {
        List<ScriptedMember> order = shuffled();
        List<ScriptedMember> restored = order.subList(0, order.size() - cluster.dice((order.size() + 3) / 2) / 2);
        String token = restored.getFirst().token;
        restored.forEach(member -> member.listsAll().token(token));
        cluster.restore(any(snapshots), restored.toArray(ScriptedMember[]::new));
        for (ScriptedMember member : order) {
            if (!restored.contains(member) && cluster.dice(3) == 0) {
                cluster.restore(any(snapshots), member.listsAll().token(token));
            }
        }
    }

    /** Begins again with one member and adds the others. The first one then often loses its directory. */
    private void growFromOne() {
        List<ScriptedMember> order = shuffled();
        order.forEach(ScriptedMember::wipe);
        ScriptedMember first = order.getFirst();
        cluster.bootstrap(first);
        for (ScriptedMember member : order.subList(1, order.size())) {
            cluster.add(first, member);
        }
        if (cluster.dice(2) == 0) {
            first.wipe();
        }
    }

    /** Removes some members, and restarts one that is left. */
    private void shrink() {
        List<ScriptedMember> order = shuffled();
        for (ScriptedMember member : order.subList(1 + cluster.dice(order.size()), order.size())) {
            cluster.remove(order.getFirst(), member);
            cluster.expectOneStore(order.getFirst());
        }
        order.getFirst().stop();
    }

    private void change(ScriptedMember member, Change change) {
        member.stop();
        switch (change) {
            case RESTART -> {}
            case EARLIER_RELEASE -> member.forgetOrigin();
            case WIPE -> member.wipe();
            case WIPE_AND_LIST_ALL -> member.wipe().listsAll();
            case OTHER_TOKEN -> member.wipe().listsAll().token("token" + (tokens + cluster.dice(2)));
            case COPY -> {
                ScriptedMember source = any(members);
                if (source != member && !source.directory.isCopy && source.directory.isUsed()) {
                    member.copyFrom(source).listsAll().force(false); // the flag would recover from the copy
                }
            }
            case RUN_ALONE -> {
                cluster.bootstrap(member.wipe().force(false).token("token" + ++tokens));
                member.stop().listsAll().token(any(members).token);
            }
            case RESTORE_ALONE -> {
                if (!snapshots.isEmpty()) {
                    cluster.restore(any(snapshots), member.lists(member));
                    member.listsAll();
                }
            }
            case FORCE -> member.force(!member.directory.isCopy);
            case DROP_FLAG -> member.force(false);
        }
    }

    /** Starts most of the stopped members, at the same time or one after the other, and sometimes cuts links. */
    private void startInAnyOrder() {
        if (cluster.dice(4) == 0) {
            for (int i = cluster.dice(2 * members.size()); i > 0; i--) {
                cluster.network.cut(any(members), any(members));
            }
        }
        int gapMillis = any(List.of(1, 100, 3000));
        for (ScriptedMember member : shuffled()) {
            if (member.process == null && cluster.dice(6) != 0) {
                member.start();
                cluster.pass(cluster.dice(gapMillis));
            }
        }
        cluster.pass(cluster.dice(ScriptedCluster.PATIENCE_MILLIS));
        cluster.network.heal();
    }

    private List<ScriptedMember> shuffled() {
        List<ScriptedMember> order = new ArrayList<>();
        members.forEach(member -> order.add(cluster.dice(order.size() + 1), member));
        return order;
    }

    private <T> T any(List<T> choices) {
        return choices.get(cluster.dice(choices.size()));
    }

    @Override
    public void close() {
        cluster.close();
    }
}
