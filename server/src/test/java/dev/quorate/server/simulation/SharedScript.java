/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static dev.quorate.server.simulation.SharedSimulation.MILLI;
import static dev.quorate.server.simulation.SharedSimulation.SECOND;

import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.raft.spi.FakeDatabase.Tables;
import dev.quorate.server.simulation.SharedHistory.State;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** The steps from which the episodes of a {@link SharedSimulation} are made. */
abstract class SharedScript {
    final SharedSimulation world;
    final SharedDatabase database;

    SharedScript(SharedSimulation world) {
        this.world = world;
        database = world.database;
    }

    final void passUpTo(int seconds) {
        world.pass(world.dice(1000 * seconds) * MILLI);
    }

    final SharedInstance any() {
        return world.oneOf(world.instances);
    }

    final Tables tables() {
        return database.primary.tables();
    }

    final boolean all(Predicate<SharedInstance> condition) {
        return world.instances.stream().allMatch(condition);
    }

    final CompletableFuture<PutResponse> put(SharedInstance instance) {
        return world.clients.put(instance, 0);
    }

    final void replenish() {
        while (world.instances.size() < world.size) {
            world.start();
        }
    }

    final void replaceAll() {
        killAll();
        replenish();
    }

    final void awaitService() {
        long since = world.nanos();
        world.await(
                40,
                "all instances serve after the faults",
                () -> all(one -> one.serves()
                        && one.connection.confirmedNanos >= since
                        && one.log.status().leaderId() != 0));
    }

    final void awaitSnapshots(int count) {
        long wanted = world.tally.of(SharedEvent.SNAPSHOT) + count;
        world.await(180, "snapshots are written", () -> world.tally.of(SharedEvent.SNAPSHOT) >= wanted);
    }

    final void awaitReport(ProblemCode code) {
        world.await(20, "each instance reports " + code.text(), () -> all(one -> one.reports(code)));
    }

    final void killAll() {
        List.copyOf(world.instances).forEach(SharedInstance::kill);
    }

    final void killAllBut(SharedInstance survivor) {
        List.copyOf(world.instances).stream()
                .filter(one -> !one.equals(survivor))
                .forEach(SharedInstance::kill);
    }

    final void stopAll() {
        world.serving().forEach(SharedInstance::stop);
        world.await(4, "instances stop", world.instances::isEmpty);
    }

    /** Starts a further instance, and waits until it serves. */
    final SharedInstance join() {
        SharedInstance instance = world.start();
        world.await(20, "a new instance serves", instance::serves);
        return instance;
    }

    /** Waits for a condition, and checks meanwhile that an instance lists none of the original's instances. */
    final void awaitOnCopy(SharedInstance copy, List<Long> originals, String rule, BooleanSupplier condition) {
        world.await(45, rule, () -> {
            copy.ask(
                    copy.listed(),
                    ids -> world.require(
                            Collections.disjoint(ids, originals),
                            "a copy names none of the original's instances",
                            ids));
            return condition.getAsBoolean();
        });
    }

    final boolean listsAll(SharedInstance instance) {
        return world.get(instance.listed()).containsAll(ids());
    }

    final List<Long> ids() {
        return world.instances.stream().map(one -> one.id).toList();
    }

    /** Returns the state after a write that must succeed. */
    final State write(SharedInstance instance) {
        return instance.stateAt(world.get(put(instance)).header().revision());
    }

    /** Makes a write, and compacts all before it. */
    final void compact(SharedInstance instance) {
        world.get(instance.services().kv().compact(new CompactionRequest(write(instance).revision, false)));
    }

    final void awaitTruncation(long row) {
        world.await(
                300,
                "a frozen instance does not keep the log",
                () -> tables().rows.firstKey() > row);
    }

    /** Returns a state that no compaction will pass, unless the episode makes one. */
    final State keepHistory() {
        world.clients.compacts = false;
        world.pass(SECOND / 2);
        return write(any());
    }

    final long raises() {
        return world.tally.of(SharedEvent.RAISE);
    }

    final long jumps() {
        return world.tally.of(SharedEvent.JUMP);
    }
}
