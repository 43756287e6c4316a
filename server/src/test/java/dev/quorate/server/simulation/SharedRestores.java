/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static dev.quorate.server.simulation.SharedSimulation.MILLI;
import static dev.quorate.server.simulation.SharedSimulation.SECOND;

import dev.quorate.api.problem.ProblemCode;
import dev.quorate.raft.spi.FakeDatabase;
import dev.quorate.raft.spi.FakeDatabase.Tables;
import dev.quorate.server.simulation.SharedHistory.State;
import java.util.List;
import java.util.stream.Stream;

/** Episodes in which a store goes back in time. {@link SharedClients} checks that revisions and terms rise. */
final class SharedRestores extends SharedScript {
    SharedRestores(SharedSimulation world) {
        super(world);
    }

    private State writeOnNewInstances() {
        replenish();
        awaitService();
        return write(any());
    }

    /** The tables are replaced by an earlier copy with the same identity, while no instance runs. */
    void returnAfterStop() {
        boolean clean = world.dice(2) == 0;
        if (clean) {
            stopAll();
        }
        Tables copy = database.primary.backup();
        State lost = writeOnNewInstances();
        killAll();
        world.pass(clean ? SECOND / 10 : 10_100 * MILLI);
        database.rewind(copy);
        SharedWatcher watcher = world.clients.follow(lost);
        world.require(!watcher.reaches(writeOnNewInstances()), "a watch that continues after a lost revision ends");
    }

    /** An instance sleeps while its tables are set aside, a copy serves, and its tables return. */
    void returnToFrozenInstance() {
        SharedInstance sleeper = any();
        killAllBut(sleeper);
        write(sleeper);
        sleeper.freeze(1000 * SECOND);
        world.pass(SECOND / 10);
        FakeDatabase original = database.switchTo(database.primary.copy());
        State lost = write(join());
        world.pass(10 * SECOND);
        passUpTo(8);
        killAllBut(sleeper);
        database.switchTo(original);
        sleeper.freeze(0);
        world.clients.read(sleeper, false, state -> {});
        SharedWatcher watcher = world.clients.follow(lost).on(sleeper);
        world.require(!watcher.reaches(write(sleeper)), "a watch that continues after a lost revision ends");
    }

    /** Without a witness, only the operator's command ends the watches that stand before the lost writes. */
    void discardHistory() {
        State kept = keepHistory();
        Tables backup = database.primary.backup();
        stopAll(); // so that the term rises
        State lost = writeOnNewInstances();
        killAll();
        database.restore(backup);
        State restored = writeOnNewInstances();
        world.require(
                !world.clients.follow(lost).reaches(restored), "a watch that continues after a lost revision ends");
        world.require(world.clients.follow(kept).reaches(restored), "a loss without a witness keeps the history");
        for (int round = 0; round < 2; round++) {
            List<SharedWatcher> watchers = watchEverywhere();
            world.get(world.clients.discardHistory(any()));
            requireEnded(watchers, "the operator's command ends all watches");
        }
    }

    private List<SharedWatcher> watchEverywhere() {
        return world.serving().stream()
                .map(one -> world.clients.follow(write(one)).on(one))
                .toList();
    }

    private void requireEnded(List<SharedWatcher> watchers, String rule) {
        State now = write(world.oneOf(world.serving()));
        watchers.forEach(watcher -> world.require(!watcher.reaches(now), rule));
    }

    /** Restores a backup. Returns the only survivors, which are frozen and have applied a lost write. */
    private List<SharedInstance> loseBeforeFrozen(int count) {
        keepHistory();
        Tables backup = database.primary.backup();
        List<SharedInstance> others = List.copyOf(world.instances);
        List<SharedInstance> witnesses =
                Stream.generate(this::join).limit(count).toList();
        for (SharedInstance witness : witnesses) {
            write(witness);
            witness.freeze(1000 * SECOND);
        }
        others.forEach(SharedInstance::kill);
        database.restore(backup);
        return witnesses;
    }

    private void wake(SharedInstance witness) {
        witness.freeze(0);
        world.await(20, "a witness reports the loss", () -> witness.reports(ProblemCode.DATABASE_LOSS));
        world.await(20, "a witness serves again", () -> witness.log.status().leaderId() != 0);
    }

    /** An instance that notices a loss late still ends all watches, unless another has done so for that loss. */
    void wakeWitnessesLate() {
        List<SharedInstance> witnesses = loseBeforeFrozen(2);
        compact(join());
        List<SharedWatcher> watchers = watchEverywhere();
        boolean truncated =
                tables().rows.firstKey() > witnesses.get(0).log.position().row();
        wake(witnesses.get(0));
        if (!truncated) {
            requireEnded(watchers, "a witnessed loss ends all watches");
            long raises = raises();
            awaitSnapshots(world.dice(2));
            join();
            wake(witnesses.get(1));
            world.require(raises() == raises, "one loss discards the history once");
        }
        witnesses.forEach(SharedInstance::kill);
    }

    /** A witness applies the jump and later writes before its watches learn of the loss. */
    void delayDispatcher() {
        SharedInstance witness = any();
        SharedWatcher watcher = world.clients.follow(keepHistory()).on(witness);
        world.require(watcher.reaches(write(witness)), "a lossless event ends no watch");
        Tables backup = database.primary.backup();
        world.require(watcher.reaches(write(witness)), "a lossless event ends no watch");
        witness.dispatches = false;
        witness.freeze(1000 * SECOND);
        killAllBut(witness);
        database.restore(backup);
        write(join());
        witness.freeze(0);
        awaitService();
        witness.dispatches = true;
        requireEnded(List.of(watcher), "a witness ends its watches as compacted");
    }

    /** The new log is truncated past the row of the only witness. */
    void truncateWitness() {
        SharedInstance witness = loseBeforeFrozen(1).get(0);
        SharedWatcher own = world.clients
                .follow(witness.state.at(witness.state.revision - 1))
                .on(witness);
        SharedInstance other = join();
        awaitTruncation(witness.log.position().row());
        boolean compacted = world.dice(2) == 0;
        if (compacted) {
            compact(other);
            awaitSnapshots(world.dice(3));
        }
        List<SharedWatcher> watchers = watchEverywhere();
        wake(witness);
        requireEnded(List.of(own), "a witness ends its watches as compacted");
        if (!compacted) {
            requireEnded(watchers, "a witnessed loss ends all watches");
        }
    }
}
