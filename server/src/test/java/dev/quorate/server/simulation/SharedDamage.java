/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static dev.quorate.server.simulation.SharedSimulation.SECOND;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.log.shared.log.Fields;
import dev.quorate.raft.spi.FakeDatabase.Tables;
import dev.quorate.raft.spi.SharedLog.Position;
import dev.quorate.raft.spi.SharedLog.Row;
import dev.quorate.raft.spi.SharedLog.StoredSnapshot;
import java.util.List;
import java.util.Objects;

/** Episodes in which stored rows and parts are altered, deleted or unreadable, while a good copy exists. */
final class SharedDamage extends SharedScript {
    private static final Bytes NOISE = Bytes.utf8("damage");

    SharedDamage(SharedSimulation world) {
        super(world);
    }

    /** A starting instance finds the damage, beside running ones or alone. */
    void beforeStartup() {
        calmDown();
        long row = damage(tables().snapshots.lastEntry().getValue());
        if (world.dice(2) == 0) {
            replaceAll();
        } else {
            any().kill();
            replenish();
        }
        awaitService();
        awaitRepair(30, row);
    }

    /** No instance needs the damaged data, and the leader may fail during its repair. */
    void underRunningInstances() {
        calmDown();
        long older = tables().snapshots.firstKey();
        long applied = world.instances.stream()
                .mapToLong(one -> one.log.position().row())
                .min()
                .orElseThrow();
        long row = world.dice(2) == 0
                ? damage(world.oneOf(List.copyOf(tables().snapshots.values())))
                : damageRow(older + 1 + world.dice((int) Math.max(1, applied - older - 3)));
        world.await(90, "damage is reported", () -> isReported() || isRepaired(row));
        if (world.dice(3) == 0) {
            passUpTo(6);
            world.instances.stream()
                    .filter(one -> one.log.status().isLeader())
                    .findAny()
                    .ifPresent(SharedInstance::kill);
        }
        awaitRepair(120, row);
    }

    /** The newer snapshot is damaged, and becomes the older one. */
    void beforeTruncation() {
        calmDown();
        long intact = tables().snapshots.firstKey();
        long row = damage(tables().snapshots.lastEntry().getValue());
        world.pauseMillis = 40;
        world.await(180, "snapshots are written", () -> !tables().snapshots.containsKey(intact));
        world.require(isRepaired(row), "a snapshot is deleted only after two intact ones");
        awaitRepair(1, row);
    }

    /** A paused instance and a new one both need a damaged row. */
    void aheadOfInstance() {
        calmDown();
        world.excused.add(ProblemCode.DATABASE_UNUSABLE);
        SharedInstance sleeper = any();
        sleeper.freeze(1000 * SECOND);
        world.pass(SECOND);
        long row = tables().rows.lastKey() + 1;
        world.await(
                30,
                "the others keep writing",
                () -> world.serving().stream()
                        .allMatch(one -> one.log.position().row() > row + 2));
        damageRow(row);
        long raises = raises();
        sleeper.freeze(0);
        world.start();
        world.await(120, "damage is repaired", () -> isRepaired(row));
        awaitService();
        world.require(raises() == raises, "a repair discards no history");
        awaitRepair(1, row);
    }

    /** No hash covers the numbers of a manifest. */
    void inManifests() {
        for (int field = 0; field < 3; field++) {
            calmDown();
            StoredSnapshot newest = tables().snapshots.lastEntry().getValue();
            Fields in = new Fields(newest.manifest());
            long[] numbers = {in.number(), in.number(), in.number()};
            numbers[field] += 1L << 40;
            Bytes manifest = Fields.of(numbers).bytesAlways(2, in.bytes()).toBytes();
            long row = newest.position().row();
            tables().snapshots.put(row, new StoredSnapshot(newest.id(), newest.position(), newest.parts(), manifest));
            replaceAll();
            awaitService();
            world.pauseMillis = 40;
        }
        awaitSnapshots(2);
    }

    /** A changed link of the last applied row looks like a loss, but the log cannot be replayed. */
    void inLastLinks() {
        calmDown();
        world.excused.add(ProblemCode.DATABASE_UNUSABLE);
        SharedInstance survivor = any();
        killAllBut(survivor);
        survivor.connection.mayHaveSeenLoss = true;
        long row = tables().rows.lastKey();
        write(survivor);
        long applied = survivor.log.position().row();
        Tables backup = database.primary.backup();
        tables().rows.tailMap(row, false).replaceAll((n, one) -> new Row(new Position(n, NOISE), one.data()));
        awaitReport(ProblemCode.DATABASE_UNUSABLE);
        passUpTo(30);
        world.require(survivor.log.position().row() >= applied, "the last good copy is kept");
        survivor.kill();
        database.restore(backup);
    }

    /** A new instance waits at a damaged row, and all others fail after the first new snapshot. */
    void withInterruptedRepair() {
        calmDown();
        world.excused.add(ProblemCode.DATABASE_UNUSABLE);
        long row = tables().rows.lastKey() + 1;
        for (int i = 0; i < 3; i++) {
            world.serving().forEach(this::write);
        }
        damageRow(row);
        SharedInstance newcomer = world.start();
        world.await(120, "a repair begins", () -> tables().snapshots.lastKey() > row);
        killAllBut(newcomer);
        awaitService();
        awaitRepair(120, row);
    }

    /** No instance can start until the operator restores the tables. */
    void inAllSnapshots() {
        calmDown();
        world.excused.add(ProblemCode.DATABASE_UNUSABLE);
        killAll();
        world.pass(SECOND);
        Tables backup = database.primary.backup();
        tables().rows.remove(0L);
        tables().snapshots.values().forEach(one -> tables().unreadableParts.add(one.id()));
        long before = database.partStatements;
        SharedInstance newcomer = world.start();
        awaitReport(ProblemCode.DATABASE_UNUSABLE);
        for (int i = 0; i < 100; i++) {
            world.pass(SECOND / 5);
            world.require(newcomer.reports(ProblemCode.DATABASE_UNUSABLE), "a problem lasts as long as its cause");
        }
        world.require(database.partStatements - before < 20, "corrupt snapshots are rarely downloaded again");
        database.restore(backup);
    }

    /** Waits for two snapshots, and ends the load, so that further ones are rare. */
    private void calmDown() {
        awaitSnapshots(2);
        world.pauseMillis = 0;
        world.pass(8 * SECOND);
        world.await(5, "two snapshots are kept", () -> tables().parts.size() == 2);
        world.excused.add(ProblemCode.DATABASE_CORRUPT);
    }

    /** Changes or deletes a part. */
    void alter(StoredSnapshot snapshot) {
        world.excused.add(ProblemCode.DATABASE_CORRUPT);
        Objects.requireNonNull(tables().parts.get(snapshot.id()))
                .compute(world.dice(snapshot.parts()), (number, part) -> world.dice(2) == 0 ? null : NOISE);
    }

    private long damage(StoredSnapshot snapshot) {
        if (world.dice(3) == 0) {
            tables().unreadableParts.add(snapshot.id());
        } else {
            alter(snapshot);
        }
        return snapshot.position().row();
    }

    /** Returns the last row from which a replay fails. */
    private long damageRow(long number) {
        Row row = Objects.requireNonNull(tables().rows.get(number));
        switch (world.dice(4)) {
            case 0 -> tables().unreadableRows.add(number);
            case 1 -> tables().rows.remove(number);
            case 2 -> tables().rows.put(number, new Row(new Position(number, NOISE), row.data()));
            default -> {
                tables().rows.put(number, new Row(row.position(), NOISE));
                return number - 1;
            }
        }
        return number;
    }

    private boolean isReported() {
        return !all(one -> !one.reports(ProblemCode.DATABASE_CORRUPT));
    }

    private boolean isRepaired(long row) {
        return tables().snapshots.tailMap(row, false).size() >= 2;
    }

    private void awaitRepair(int seconds, long row) {
        world.await(seconds, "damage is repaired", () -> isRepaired(row));
        world.pauseMillis = 0;
        world.pass(30 * SECOND);
        replaceAll();
        awaitService();
        world.pass(40 * SECOND);
        long newest = tables().snapshots.lastKey();
        long snapshots = world.tally.of(SharedEvent.SNAPSHOT);
        world.pass(70 * SECOND);
        long heartbeatBytes = 400 * (tables().rows.lastKey() - newest);
        world.require(
                world.tally.of(SharedEvent.SNAPSHOT) - snapshots <= 1 + heartbeatBytes / world.options.snapshotBytes(),
                "damage before two intact snapshots causes no further one");
        world.require(tables().snapshots.size() <= 3, "old snapshots are deleted despite damage");
        boolean stays =
                !tables().unreadableRows.isEmpty() || !tables().unreadableParts.isEmpty();
        world.require(isReported() == stays, "damage is reported while it cannot be deleted", world.instances);
        tables().unreadableRows.clear();
        tables().unreadableParts.clear();
        world.await(70, "a problem ends with its cause", () -> !isReported());
    }
}
