/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static dev.quorate.server.simulation.SharedSimulation.MILLI;
import static dev.quorate.server.simulation.SharedSimulation.SECOND;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.log.shared.log.Fields;
import dev.quorate.raft.spi.FakeDatabase;
import dev.quorate.raft.spi.FakeDatabase.Tables;
import dev.quorate.raft.spi.SharedLog.Position;
import dev.quorate.raft.spi.SharedLog.Row;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * What happens in a {@link SharedSimulation}. An episode has faults of some kind, under the load of clients. Then the
 * faults end, an operator follows the remedies, and all must work again.
 */
final class SharedEpisodes extends SharedScript {
    /** The kinds of episodes. */
    enum Episode {
        TURMOIL,
        TURMOIL_WITH_LOSSES,
        CHORES_ACROSS_A_RESTORE,
        DEPOSED_PRIMARY,
        TWO_PRIMARIES,
        EXPIRY_ACROSS_A_FORK,
        RAISE_ACROSS_A_FORK,
        LOST_WRITE_ON_A_LAGGING_INSTANCE,
        RESTORES_WITHOUT_A_WITNESS,
        INTERRUPTED_WAIT,
        OUTAGES,
        SHORT_LIVES,
        FULL_STORE,
        WRONG_CLOCK,
        MEMORY_SNAPSHOT,
        STARTUP_ACROSS_A_LOSS,
        LONG_FREEZE,
        CLONE,
        DAMAGED_TABLES,
        DAMAGED_ROW,
        DAMAGED_SNAPSHOT,
        UNNOTICED_DAMAGE,
        DAMAGE_BEFORE_A_TRUNCATION,
        DAMAGE_AHEAD_OF_AN_INSTANCE,
        DAMAGED_MANIFEST,
        DAMAGED_LINKS,
        INTERRUPTED_REPAIR,
        NO_INTACT_SNAPSHOT,
        SMALLER_HEAP,
        WRONG_WRITE,
        SIMPLE_TOKENS,
        EXPIRED_TOKENS,
        JWTS,
        RELOADS,
        RELOADS_WITH_JWTS,
        HINTS,
        CROWD,
        LOST_LOGIN,
        RESTARTS,
        ROLLOUT,
        COLD_STARTS,
        SLOW_HELLO,
        RETURN_AFTER_A_STOP,
        RETURN_TO_A_FROZEN_INSTANCE,
        DISCARDED_HISTORY,
        LATE_WITNESSES,
        SLOW_DISPATCHER,
        TRUNCATED_WITNESS,
        TRUNCATION_ACROSS_A_RESTART,
        SHORT_STALLS,
        REPEATED_COLD_STARTS,
        SPENT_GRACE
    }

    private static final long DAY_MICROS = 86_400_000_000L;

    private final SharedRestarts restarts = new SharedRestarts(world);
    private final SharedRestores restores = new SharedRestores(world);
    private final SharedStalls stalls = new SharedStalls(world);
    private final SharedDamage damage = new SharedDamage(world);
    private final SharedLogins logins = new SharedLogins(world);

    SharedEpisodes(long seed) {
        super(new SharedSimulation(seed));
        load();
        replenish();
        awaitService();
    }

    /** @param only the name of the only kind of episodes; empty for all kinds */
    String run(int events, String only) {
        while (world.events() < 3L * events) { // a call takes about three
            play(
                    !only.isEmpty()
                            ? Episode.valueOf(only)
                            : world.oneOf(
                                    world.dice(3) == 0
                                            ? List.of(Episode.TURMOIL, Episode.TURMOIL_WITH_LOSSES)
                                            : List.of(Episode.values())));
        }
        return world.summary();
    }

    void play(Episode episode) {
        world.episode = episode.name();
        database.hints = world.dice(4) > 0;
        world.pauseMillis = 40 << world.dice(3);
        passUpTo(4);
        switch (episode) {
            case TURMOIL -> turmoil(false);
            case TURMOIL_WITH_LOSSES -> turmoil(true);
            case CHORES_ACROSS_A_RESTORE -> choresAcrossRestore();
            case DEPOSED_PRIMARY -> depose(false);
            case TWO_PRIMARIES -> depose(true);
            case EXPIRY_ACROSS_A_FORK -> expiryAcrossFork();
            case RAISE_ACROSS_A_FORK -> raiseAcrossFork();
            case LOST_WRITE_ON_A_LAGGING_INSTANCE -> lagAcrossLoss();
            case RESTORES_WITHOUT_A_WITNESS -> restoreWithoutWitness();
            case INTERRUPTED_WAIT -> interruptWaits();
            case OUTAGES -> outages();
            case SHORT_LIVES -> shortLives();
            case FULL_STORE -> fillStore();
            case WRONG_CLOCK -> loseOutsideThePromise(true);
            case MEMORY_SNAPSHOT -> loseOutsideThePromise(false);
            case STARTUP_ACROSS_A_LOSS -> startAcrossLoss();
            case LONG_FREEZE -> freezeLong();
            case CLONE -> runClone();
            case DAMAGED_TABLES -> damageTables();
            case DAMAGED_ROW -> damageRow();
            case DAMAGED_SNAPSHOT -> damage.beforeStartup();
            case UNNOTICED_DAMAGE -> damage.underRunningInstances();
            case DAMAGE_BEFORE_A_TRUNCATION -> damage.beforeTruncation();
            case DAMAGE_AHEAD_OF_AN_INSTANCE -> damage.aheadOfInstance();
            case DAMAGED_MANIFEST -> damage.inManifests();
            case DAMAGED_LINKS -> damage.inLastLinks();
            case INTERRUPTED_REPAIR -> damage.withInterruptedRepair();
            case NO_INTACT_SNAPSHOT -> damage.inAllSnapshots();
            case SMALLER_HEAP -> startWithSmallerHeap();
            case WRONG_WRITE -> writeWrongly();
            case SIMPLE_TOKENS -> logins.restart(false);
            case EXPIRED_TOKENS -> new SharedTokens(world).expire();
            case JWTS -> logins.restart(true);
            case RELOADS -> new SharedReloads(world).play(false);
            case RELOADS_WITH_JWTS -> new SharedReloads(world).play(true);
            case HINTS -> new SharedHints(world).followInterests();
            case CROWD -> new SharedHints(world).renewInCrowd();
            case LOST_LOGIN -> logins.lose();
            case RESTARTS -> restarts.restartDatabase();
            case ROLLOUT -> restarts.rollOut();
            case COLD_STARTS -> restarts.startCold();
            case SLOW_HELLO -> restarts.delayHello();
            case RETURN_AFTER_A_STOP -> restores.returnAfterStop();
            case RETURN_TO_A_FROZEN_INSTANCE -> restores.returnToFrozenInstance();
            case DISCARDED_HISTORY -> restores.discardHistory();
            case LATE_WITNESSES -> restores.wakeWitnessesLate();
            case SLOW_DISPATCHER -> restores.delayDispatcher();
            case TRUNCATED_WITNESS -> restores.truncateWitness();
            case TRUNCATION_ACROSS_A_RESTART -> restarts.truncateSleeper();
            case SHORT_STALLS -> stalls.repeat(false);
            case REPEATED_COLD_STARTS -> stalls.repeat(true);
            case SPENT_GRACE -> stalls.spendGrace();
        }
        settle();
    }

    private void load() {
        List<SharedInstance> serving = world.serving();
        if (world.pauseMillis > 0 && !serving.isEmpty()) {
            if (world.dice(5) == 0) {
                world.leases.ask(world.oneOf(serving));
            } else {
                world.clients.ask(world.oneOf(serving));
            }
        }
        world.after(
                world.pauseMillis == 0
                        ? SECOND / 2
                        : world.dice(world.dice(2) == 0 ? 4 : 2 * world.pauseMillis) * MILLI,
                this::load);
    }

    private void settle() {
        database.heal();
        world.instances.forEach(one -> one.freeze(0));
        world.instances.forEach(one -> one.connection.cutOffUntil = 0);
        world.pass(3 * SECOND);
        replenish();
        awaitService();
        world.pauseMillis = 0;
        world.pass(35 * SECOND); // for the latest statements
        world.await(
                2 * SharedLeases.TTL_MAX,
                "each lease ends",
                () -> all(one -> one.member.state().lessor().size() == 0));
        world.await(
                40,
                "the members are the present instances",
                () -> all(one -> one.member.membership().members().size() == world.instances.size()));
        for (SharedInstance one : world.instances) {
            world.await(15, "each instance lists all living instances", () -> listsAll(one));
        }
        if (!world.promised) {
            world.clients.forget();
            database.clockOffsetMicros += DAY_MICROS; // past the revisions that were raised without the clock
            database.primary.restart();
            awaitService();
            world.promised = true;
        }
        for (SharedInstance instance : world.instances) {
            world.get(put(instance));
        }
        // Those writes may make a snapshot due, whose parts are tiny here.
        long statements = database.statements - database.partStatements;
        world.pass(2 * SECOND);
        world.require(
                database.statements - database.partStatements - statements <= 30L * world.instances.size(),
                "an idle instance sends few statements");
        for (int round = 0; !world.clients.watchersReach(any()); round++) {
            world.require(round < 100, "each watcher gets the current keys");
            world.pass(SECOND / 5);
        }
        for (SharedInstance instance : world.instances) {
            boolean loss = world.tally.applies(SharedEvent.REPORTED_LOSS, instance.reports(ProblemCode.DATABASE_LOSS));
            world.require(instance.log.problems().size() == (loss ? 1 : 0), "a problem ends with its cause", instance);
        }
        world.require(
                world.instances.stream()
                                .filter(one -> one.log.status().isLeader())
                                .count()
                        == 1,
                "one instance does the chores");
        world.excused.clear();
        world.clients.endEpisode();
        database.mayRaise = false;
    }

    private void disturbInstance() {
        replenish();
        SharedInstance instance = any();
        switch (world.dice(6)) {
            case 0 -> instance.kill();
            case 2 -> instance.connection.cutOffUntil = world.nanos() + world.dice(1000 << world.dice(7)) * MILLI;
            case 1 -> {
                if (instance.serves()) {
                    instance.stop();
                }
            }
            default -> {
                instance.proposeChore();
                instance.freeze(world.dice(1000 << world.dice(7)) * MILLI);
            }
        }
        replenish();
    }

    private void turmoil(boolean losses) {
        List<Tables> backups = new ArrayList<>(List.of(database.primary.backup()));
        for (int step = 0; step < 30; step++) {
            database.faultsPerMille = world.oneOf(List.of(0, 10, 30, 100));
            switch (world.dice(losses ? 16 : 11)) {
                case 0, 1, 2 -> disturbInstance();
                case 3 -> database.primary.restart();
                case 4 -> database.primary.failWith(SharedDatabase.AWAY);
                case 5 -> database.readOnly = true;
                case 6 -> database.standby = database.primary.backup();
                case 7 -> administer();
                case 11, 12 -> backups.add(database.primary.backup());
                case 13 -> database.restore(world.oneOf(backups));
                case 14, 15 -> {
                    Tables lagging = database.primary.backup();
                    world.pass(world.dice(4 << world.dice(9)) * MILLI);
                    database.restore(lagging);
                }
                default -> passUpTo(4);
            }
            world.pass(world.dice(8 << world.dice(11)) * MILLI);
            if (world.dice(4) > 0) {
                database.heal();
            }
        }
    }

    private void administer() {
        if (world.dice(4) == 0 && !world.serving().isEmpty()) {
            var _ = world.clients.discardHistory(world.oneOf(world.serving()));
        }
    }

    /** The database goes back while a snapshot of a later row is written, published, or followed by a truncation. */
    private void choresAcrossRestore() {
        Tables backup = database.primary.backup();
        awaitSnapshots(2);
        world.await(
                180,
                "snapshots are written",
                () -> tables().parts.size() > tables().snapshots.size());
        database.faultsPerMille = 100;
        world.pass(world.dice(200) * MILLI);
        database.restore(backup);
        awaitReport(ProblemCode.DATABASE_LOSS);
        passUpTo(10);
        replaceAll();
    }

    /** Each connection reaches either server, so reads and appends can go to different ones. */
    private void depose(boolean commits) {
        world.excused.add(ProblemCode.DATABASE_UNUSABLE);
        world.promised = !commits;
        database.faultsPerMille = world.dice(2) * 10;
        if (world.dice(2) == 0) { // so that no snapshot has the identity of the deposed server
            database.primary.restart();
            passUpTo(2);
        }
        FakeDatabase former = database.primary;
        database.depose(commits);
        any().kill();
        replenish();
        any().connection.reconnect();
        for (int step = 0; step < 4; step++) {
            passUpTo(15);
            if (world.dice(8) == 0) {
                former.restart();
            }
            disturbInstance();
        }
        if (commits) { // an instance may take either server for the replaced one, and names this remedy
            database.heal();
            database.primary.restart();
        }
    }

    /** An expiry waits to be sent again, while the log goes back and gets a renewal at an earlier index. */
    private void expiryAcrossFork() {
        SharedLeases.Held lease = world.leases.grant(any(), 5);
        world.pass(SECOND);
        Tables backup = database.primary.backup();
        world.await(10, "each lease ends", lease::hasEnded);
        world.instances.stream().filter(one -> one.log.status().isLeader()).forEach(one -> one.freeze(3 * SECOND));
        database.restore(backup);
        for (int step = 0; step < 8; step++) {
            world.leases.renew(any(), lease);
            world.pass(SECOND);
        }
    }

    /** A raise commits while its writer is frozen, others use its revisions, and then the database loses it. */
    private void raiseAcrossFork() {
        database.primary.restart();
        Tables backup = database.primary.backup();
        List<SharedInstance> others = List.copyOf(world.instances.subList(1, world.instances.size()));
        others.forEach(one -> one.freeze(20 * SECOND));
        world.await(15, "a restart leads to a raise", () -> tables().rows.lastKey() > backup.rows.lastKey());
        world.instances.get(0).freeze(20 * SECOND);
        others.forEach(one -> one.freeze(0));
        world.get(put(others.get(0)));
        others.forEach(SharedInstance::kill);
        database.restore(backup);
    }

    /** The watchers of lost writes move to an instance that has never seen those writes. */
    private void lagAcrossLoss() {
        SharedInstance lagging = any();
        lagging.freeze(20 * SECOND);
        passUpTo(1);
        Tables backup = database.primary.backup();
        passUpTo(8);
        killAllBut(lagging);
        database.restore(backup);
        database.readOnly = true;
        lagging.freeze(0);
        passUpTo(5);
    }

    private void restoreWithoutWitness() {
        Tables backup = world.dice(3) == 0 ? SharedDatabase.empty() : database.primary.backup();
        for (int round = 0; round < 2; round++) {
            world.get(put(any()));
            passUpTo(8);
            killAll();
            database.restore(backup);
            replenish();
            awaitService();
        }
    }

    private void interruptWaits() {
        Tables standby = database.primary.backup();
        database.standby = standby;
        world.require(world.fails(put(any())), "no write is acknowledged that the synchronous standby lacks");
        database.restore(standby);
    }

    /** Leases neither end together after an outage, nor get their whole TTL again. */
    private void outages() {
        world.pauseMillis = 500;
        SharedLeases.Held hour = world.leases.grant(any(), 3600);
        world.pass(30 * SECOND);
        SharedLeases.Held brief = world.leases.grant(any(), 25);
        world.pass(SECOND);
        passUpTo(20);
        database.readOnly = true;
        database.primary.failWith(world.dice(2) == 0 ? SharedDatabase.AWAY : null);
        awaitReport(ProblemCode.DATABASE_UNAVAILABLE);
        world.pass(5 * SECOND);
        passUpTo(30);
        if (world.dice(2) == 0) {
            any().kill();
            replenish();
            passUpTo(10);
        } else if (world.dice(2) == 0) {
            replaceAll();
            world.pass(5 * SECOND);
        }
        database.heal();
        world.pass(23 * SECOND);
        world.require(!brief.hasEnded(), "after an outage, a short lease has its whole TTL");
        awaitService();
        long left =
                world.get(any().services().leases().timeToLive(hour.id, false)).ttlSeconds();
        world.require(left > 3480 && left < 3570, "an outage does not renew a long lease", left);
        world.get(world.leases.revoke(any(), hour));
    }

    /** No instance lives for a minute, and yet a longer lease ends and the tables stay small. */
    private void shortLives() {
        world.pauseMillis = 300;
        SharedLeases.Held lease = world.leases.grant(any(), 70);
        long row = tables().rows.lastKey();
        long end = world.nanos() + 400 * SECOND;
        while (!lease.hasEnded() || tables().rows.firstKey() <= row) {
            world.require(
                    world.nanos() < end, "short-lived instances end leases and truncate the log", lease.hasEnded());
            world.pass(15 * SECOND);
            passUpTo(20);
            world.require(tables().parts.size() <= 4, "few snapshots are stored");
            world.require(any().member.membership().members().size() <= 4 * world.size, "silent instances are dropped");
            if (world.dice(2) == 0) {
                world.serving().forEach(SharedInstance::stop);
                world.pass(SECOND);
            }
            replaceAll();
        }
    }

    private void fillStore() {
        SharedInstance small = world.start(0, 64 << 20);
        world.await(10, "an instance that cannot hold the quota does not start", () -> small.refusal.contains("quota"));
        SharedInstance limiting = world.start(100_000, 0);
        awaitService();
        limiting.stop();
        world.pauseMillis = 0;
        world.pass(4 * SECOND);
        world.serving().forEach(one -> one.alarmed = false);
        IntPredicate rejects = key -> world.fails(any().services()
                .kv()
                .put(PutRequest.of(Bytes.utf8("k-large" + key), Bytes.utf8(world.nanos() + " ".repeat(10_000)))));
        world.require(IntStream.range(0, 15).anyMatch(rejects), "the quota in the log bounds the store");
        // Below the quota, the leader may disarm the alarm before a slower instance has applied it.
        world.await(5, "a full store raises the alarm for all", () -> all(one -> one.alarmed || hasAlarm(one)));
        replaceAll();
        awaitService();
        world.require(IntStream.range(15, 25).anyMatch(rejects), "new instances keep the quota");
        world.get(any().services().kv().deleteRange(DeleteRangeRequest.of(KvClients.ALL)));
        world.pass(5 * SECOND);
        world.await(120, "deleting keys ends the alarm", () -> all(one -> !hasAlarm(one)));
        world.get(put(any()));
        any().kill();
        world.start(1L << 30, 0);
    }

    private void startWithSmallerHeap() {
        long stored = 32 << 20;
        any().kill();
        world.start(stored, 0);
        awaitService();
        SharedInstance small = world.start(0, 64 << 20);
        world.await(10, "an instance that holds the data starts", small::serves);
        long lower = small.member.state().quota().limitBytes();
        world.require(lower < stored, "no quota exceeds the memory of an instance", lower);
        awaitQuota(lower);
        if (world.dice(2) == 0) {
            small.stop();
        } else {
            small.kill();
        }
        awaitQuota(stored);
        any().kill();
        world.start(1L << 30, 0);
    }

    private void awaitQuota(long bytes) {
        world.await(
                45,
                "the quota follows the present instances",
                () -> all(one -> one.member.state().quota().limitBytes() == bytes));
    }

    private static boolean hasAlarm(SharedInstance instance) {
        return instance.member.state().alarms().isActive(AlarmType.NOSPACE);
    }

    /** With a wrong clock or an unchanged identity, only a surviving instance keeps the revisions rising. */
    private void loseOutsideThePromise(boolean wrongClock) {
        world.promised = false;
        Tables backup = database.primary.backup();
        passUpTo(3);
        if (wrongClock) {
            world.excused.add(ProblemCode.DATABASE_CLOCK);
            database.clockOffsetMicros -= 1000 * DAY_MICROS;
            database.primary.restart();
            awaitReport(ProblemCode.DATABASE_CLOCK);
        }
        SharedInstance witness = any();
        long lost = world.get(put(witness)).header().revision();
        WatchStream watch = witness.services().watches().open(() -> {});
        watch.create(WatchCreateRequest.of(KvClients.ALL).from(lost + 1));
        if (wrongClock) {
            database.primary.restart();
        }
        database.rewind(backup);
        database.readOnly = world.dice(2) == 0;
        world.await(5, "a witness reports the loss", () -> witness.reports(ProblemCode.DATABASE_LOSS));
        world.pass(3 * SECOND);
        RangeRequest local =
                RangeRequest.builder(KvClients.ALL).serializable(true).build();
        world.require(
                !database.readOnly || world.fails(witness.services().kv().range(local)),
                "a witness serves nothing until the raise");
        world.require(
                Stream.generate(watch::poll).takeWhile(Objects::nonNull).anyMatch(one -> one.compactRevision() > lost),
                "a witness ends its watches as compacted");
        if (database.readOnly) {
            for (long start = lost; start < lost + 20; start++) {
                requireSilentWatch(witness, start);
            }
        }
        watch.close();
        database.heal();
        awaitService();
        world.require(
                world.get(put(witness)).header().revision() > lost + 2, "a witness raises the revision above its own");
        database.clockOffsetMicros += wrongClock ? 1000 * DAY_MICROS : 0;
    }

    private void requireSilentWatch(SharedInstance witness, long start) {
        WatchStream watch = witness.services().watches().open(() -> {});
        watch.create(WatchCreateRequest.of(KvClients.ALL).from(start));
        witness.member.dispatchWatchEvents();
        watch.requestProgress();
        world.require(
                Stream.generate(watch::poll)
                        .takeWhile(Objects::nonNull)
                        .allMatch(one -> one.created() || one.canceled()),
                "a witness serves no new watch until the raise");
        watch.close();
    }

    /** The only instances have applied the lost rows, but have not served yet. */
    private void startAcrossLoss() {
        world.promised = false;
        Tables backup = database.primary.backup();
        passUpTo(3);
        long lost = world.get(put(any())).header().revision();
        database.readOnly = true;
        replaceAll();
        world.await(10, "an instance loads the store", () -> all(one -> one.state.revision >= lost));
        long raises = raises();
        if (world.dice(2) == 0) {
            database.primary.restart();
        }
        database.rewind(backup);
        database.heal();
        awaitService();

        world.require(raises() == raises, "an instance that never served is no witness");
        restarts.requireWatchable();
    }

    /** An instance sleeps until its rows are truncated. That is no loss, and nobody waits for it. */
    private void freezeLong() {
        SharedInstance sleeper = any();
        long losses = sleeper.log.contact().losses();
        sleeper.proposeChore();
        sleeper.freeze(1000 * SECOND);
        long skips = raises() + jumps();
        CompletableFuture<?> write = put(world.oneOf(world.serving()));
        world.await(1, "no request waits for a takeover", write::isDone);
        world.get(write);
        awaitTruncation(tables().rows.lastKey());
        sleeper.freeze(0);
        awaitService();
        world.require(raises() + jumps() == skips, "a truncation causes no raise and no jump");
        world.pass(SECOND);
        world.require(sleeper.log.contact().losses() == losses, "a truncation is no loss", sleeper);
    }

    private void runClone() {
        world.pauseMillis = 300;
        SharedInstance original = any();
        List<Long> originals = ids();
        SharedInstance copy = world.start();
        copy.connection.clone = database.primary.copy();
        awaitOnCopy(
                copy,
                originals,
                "a clone drops the instances of the original",
                () -> copy.serves() && copy.member.membership().members().size() == 1);
        world.require(copy.state.revision > original.state.revision, "a clone begins with a higher revision");
        copy.kill();
    }

    private void damageTables() {
        world.excused.add(ProblemCode.DATABASE_UNUSABLE);
        Tables backup = database.primary.backup();
        switch (world.dice(4)) {
            case 0 -> tables().storeId++;
            case 1 -> tables().storeId = 0;
            case 2 -> tables().format = 3;
            default -> tables().rows.clear();
        }
        awaitReport(ProblemCode.DATABASE_UNUSABLE);
        world.require(
                all(one -> one.log.status().leaderId() == 0 && one.state.revision > 1),
                "an instance without usable tables is unready, and keeps its data");
        database.restore(backup);
    }

    /** A row that no instance has applied is changed, missing, or of a newer format. */
    private void damageRow() {
        world.excused.add(ProblemCode.DATABASE_UNUSABLE);
        killAll();
        world.pass(SECOND);
        Tables backup = database.primary.backup();
        Row last = tables().rows.lastEntry().getValue();
        int kind = world.dice(3);
        Bytes data = kind == 0 ? FakeDatabase.stored(Fields.of(3).toBytes(), database.primary.server()) : last.data();
        Position position = last.position().next(kind == 1 ? Bytes.utf8("other data") : data);
        position = kind == 2 ? position.next(data) : position;
        tables().rows.put(position.row(), new Row(position, data));
        database.primary.markDurable(position.row());
        replenish();
        awaitReport(ProblemCode.DATABASE_UNUSABLE);
        passUpTo(20);
        world.require(
                all(one -> !one.serves() && one.connection.writes == 0),
                "an instance that does not understand the log changes nothing");
        database.restore(backup);
    }

    private void writeWrongly() {
        world.excused.add(ProblemCode.DATABASE_DIFFERS);
        SharedInstance wrong = any();
        wrong.writesWrongly = true;
        world.get(any().services().auth().roleAdd(WrongWrite.RIGHT));
        awaitReport(ProblemCode.DATABASE_DIFFERS);
        world.pass(SECOND);
        Tables before = database.primary.backup();
        if (tables().snapshots.size() > 1 && world.dice(2) == 0) {
            damage.alter(tables().snapshots.lastEntry().getValue());
        }
        SharedInstance newcomer = world.start();
        world.pass(30 * SECOND);
        world.require(
                tables().snapshots.equals(before.snapshots) && tables().rows.containsKey(before.rows.firstKey()),
                "a difference stops snapshots and truncation");
        newcomer.kill();
        wrong.stop();
        awaitSnapshots(2);
        replaceAll();
        awaitService();
        world.require(
                world.fails(any().services().auth().roleGet(WrongWrite.WRONG)),
                "the data that the operator has chosen stays");
        world.get(any().services().auth().roleDelete(WrongWrite.RIGHT));
    }
}
