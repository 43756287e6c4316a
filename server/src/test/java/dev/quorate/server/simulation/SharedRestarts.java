/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static dev.quorate.server.simulation.SharedSimulation.MILLI;
import static dev.quorate.server.simulation.SharedSimulation.SECOND;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.LockResponse;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.server.simulation.SharedHistory.State;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Episodes in which the database loses nothing, so that clients keep their history, watches and places in queues. */
final class SharedRestarts extends SharedScript {
    private static final Bytes LOCK = Bytes.utf8("k-queue");

    SharedRestarts(SharedSimulation world) {
        super(world);
    }

    /** Takes a lock's holder, a waiter and watchers that never list again through some events. */
    private void requireHarmless(Runnable events) {
        State before = keepHistory();
        long raises = raises();
        List<SharedWatcher> watchers = new ArrayList<>(List.of(world.clients.follow(before)));
        world.instances.forEach(one -> watchers.add(world.clients.follow(before).on(one)));
        SharedInstance host = any();
        SharedLeases.Held holder = world.leases.grant(host, 3600);
        SharedLeases.Held waiter = world.leases.grant(host, 3600);
        world.get(lock(host, holder));
        CompletableFuture<LockResponse> waiting = lock(host, waiter);
        world.pass(SECOND / 2);
        State queued = write(host);

        events.run();
        awaitService();

        State after = write(any());
        world.require(raises() == raises, "a lossless event keeps the history");
        watchers.add(world.clients.follow(before)); // it was disconnected all the time
        watchers.forEach(one -> world.require(one.reaches(after), "a lossless event ends no watch"));
        for (State state = after; state.revision > before.revision; state = state.at(state.revision - 1)) {
            if (state.jump) {
                checkGap(any(), state.at(state.revision - 1).revision, state.revision);
            }
        }
        waiting = host.isDead() ? lock(any(), waiter) : waiting;
        world.pass(SECOND);
        world.require(!waiting.isDone(), "a waiter waits for as long as the lock is held", waiting);
        world.get(world.leases.revoke(any(), holder));
        Bytes key = world.get(waiting).key();
        KeyValue place = write(any()).keys.get(key);
        world.require(place != null && place.createRevision() < queued.revision, "a waiter keeps its place");
        world.get(world.leases.revoke(any(), waiter));
    }

    private static CompletableFuture<LockResponse> lock(SharedInstance instance, SharedLeases.Held lease) {
        return instance.services().locks().lock(LOCK, lease.id);
    }

    private void checkGap(SharedInstance instance, long last, long target) {
        Kv kv = instance.services().kv();
        for (long revision : List.of(last, last + 1, last + 2, (last + target) / 2, target - 1, target)) {
            boolean skipped = revision > last && revision < target;
            RangeRequest range =
                    RangeRequest.builder(SharedClients.ALL).revision(revision).build();
            world.require(
                    world.failsWith(EtcdError.COMPACTED, kv.range(range)) == skipped,
                    "a read fails exactly at the skipped revisions",
                    last,
                    revision,
                    target);
            world.require(
                    endsWatch(instance, revision) == (skipped && revision > last + 1),
                    "a watch ends exactly if it continues after a skipped revision",
                    last,
                    revision,
                    target);
            if (skipped) {
                world.require(
                        world.failsWith(
                                        EtcdError.COMPACTED,
                                        instance.services().maintenance().hashKv(revision))
                                && world.failsWith(
                                        EtcdError.COMPACTED, kv.compact(new CompactionRequest(revision, false))),
                        "a skipped revision counts as compacted",
                        revision);
            }
        }
    }

    private static boolean endsWatch(SharedInstance instance, long start) {
        WatchStream watch = instance.services().watches().open(() -> {});
        watch.create(WatchCreateRequest.of(SharedClients.ALL).from(start));
        instance.member.dispatchWatchEvents();
        boolean ended = Stream.generate(watch::poll).takeWhile(Objects::nonNull).anyMatch(WatchResponse::canceled);
        watch.close();
        return ended;
    }

    void requireWatchable() {
        keepHistory();
        for (SharedInstance instance : world.instances) {
            world.require(!endsWatch(instance, write(instance).revision), "a new write can be watched", instance);
        }
    }

    /** Requires that the revision is at the database's clock after an event. */
    private void requireJump(String rule, Runnable event) {
        long clock = database.clockRevision();
        event.run();
        replenish();
        awaitService();
        world.require(write(any()).revision > clock, rule);
    }

    void restartDatabase() {
        requireHarmless(() -> {
            for (int round = 0; round < 3; round++) {
                requireJump("a new identity causes a jump", this::restartOrSwitchOver);
                passUpTo(3);
            }
        });
    }

    private void restartOrSwitchOver() {
        if (world.dice(2) == 0) {
            database.switchTo(database.primary.copy());
        } else {
            database.primary.restart();
        }
        database.primary.failWith(SharedDatabase.AWAY);
        passUpTo(1 << world.dice(5));
        database.heal();
    }

    void rollOut() {
        requireHarmless(() -> {
            long jumps = jumps();
            world.pauseMillis *= world.dice(2);
            for (SharedInstance old : List.copyOf(world.instances)) {
                old.stop();
                passUpTo(15);
                join();
            }
            world.require(jumps() == jumps, "a rollout causes no jump");
        });
    }

    void startCold() {
        requireHarmless(() -> {
            requireJump("a hello that finds no instance causes a jump", this::stopAll);
            passUpTo(5);
            requireJump("a row after a long pause causes a jump", () -> {
                if (world.dice(2) == 0) {
                    awaitSnapshots(1);
                    killAll();
                }
                database.faultsPerMille = 100; // so that the next row may repeat a batch
                passUpTo(1);
                database.faultsPerMille = 0;
                database.readOnly = true;
                world.pass(10_100 * MILLI);
                database.heal();
            });
        });
    }

    /** While a hello is on its way, another instance starts, jumps and leaves. */
    void delayHello() {
        requireHarmless(() -> {
            stopAll();
            SharedInstance slow = world.start();
            slow.connection.appendDelayNanos = 5 * SECOND;
            world.await(10, "a new instance appends", () -> slow.connection.writes > 0);
            slow.connection.appendDelayNanos = 0;
            SharedInstance quick = join();
            write(quick);
            requireJump("a hello that finds no instance causes a jump", () -> {
                quick.stop();
                awaitService();
            });
        });
    }

    /** An instance sleeps through a restart and a truncation. After a compaction, it cannot rule out a loss. */
    void truncateSleeper() {
        keepHistory();
        SharedInstance sleeper = join();
        SharedWatcher own = world.clients.follow(write(sleeper)).on(sleeper);
        sleeper.freeze(1000 * SECOND);
        long raises = raises();
        database.primary.restart();
        awaitTruncation(tables().rows.lastKey());
        SharedInstance other = world.oneOf(world.serving());
        boolean compacted = world.dice(2) == 0;
        if (compacted) {
            compact(other);
            awaitSnapshots(world.dice(2));
        }
        SharedWatcher elsewhere = world.clients.follow(write(other)).on(other);
        sleeper.freeze(0);
        awaitService();
        world.pass(SECOND);
        State now = write(sleeper);
        world.require(raises() == raises && elsewhere.reaches(now), "a possible loss ends no watch on other instances");
        world.require(own.reaches(now) || compacted, "a truncation ends only compacted watches");
        world.require(!sleeper.reports(ProblemCode.DATABASE_LOSS) || compacted, "a truncation is no loss", sleeper);
        requireWatchable();
        sleeper.stop();
    }
}
