/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.raft.spi.FakeDatabase;
import dev.quorate.raft.spi.FakeDatabase.Tables;
import dev.quorate.raft.spi.SharedLog.Position;
import dev.quorate.raft.spi.SharedLogException;
import dev.quorate.raft.spi.SharedLogException.Kind;
import org.jspecify.annotations.Nullable;

/** The database servers of a {@link SharedSimulation}, and their current faults. */
final class SharedDatabase {
    static final long STORE_ID = 0xD;

    @SuppressWarnings("StaticAssignmentOfThrowable") // thrown very often, and its stack trace is never read
    static final SharedLogException AWAY = new SharedLogException(Kind.UNAVAILABLE, "the connection is broken", "wait");

    FakeDatabase primary;
    /** A former primary that connections can still reach. */
    @Nullable
    FakeDatabase deposed;
    /** Whether that server has no synchronous standby to wait for. */
    boolean deposedCommits;
    /** What the synchronous standby had when it went away; null while it follows. */
    @Nullable
    Tables standby;

    boolean readOnly;
    boolean hints = true;
    /** The share of the calls that get a fault. */
    int faultsPerMille;

    long clockOffsetMicros = 1_800_000_000_000_000L;
    /** How often the primary may have lost rows. */
    int losses;

    /** Whether the current episode has given a cause to discard the history. */
    boolean mayRaise;
    /** Until this time, commits wait for the standby. */
    long stalledUntil;

    long statements;
    long partStatements;

    private final SharedSimulation world;

    SharedDatabase(SharedSimulation world) {
        this.world = world;
        primary = new FakeDatabase(STORE_ID, () -> clockOffsetMicros + world.nanos() / 1000);
    }

    static Tables empty() {
        return new FakeDatabase(STORE_ID, () -> 0).backup();
    }

    /** Returns the steps of 10 microseconds since 2020. */
    long clockRevision() {
        return (primary.server().clockMicros() - 1_577_836_800_000_000L) / 10;
    }

    /** Lets all connections lead to another server. Returns the former one, which keeps its tables and identity. */
    FakeDatabase switchTo(FakeDatabase next) {
        FakeDatabase former = primary;
        former.failWith(AWAY);
        next.failWith(null);
        primary = next;
        if (!keeps(last(former.tables()))) {
            lost();
        }
        return former;
    }

    static Position last(Tables tables) {
        return tables.rows.isEmpty()
                ? Position.ORIGIN
                : tables.rows.lastEntry().getValue().position();
    }

    /** Returns whether the primary's history has a row, even a truncated one. */
    boolean keeps(Position position) {
        return world.history.continues(last(primary.tables()), position);
    }

    /** A restore, or a failover to a standby with these tables, which may end with rows that are not marked durable. */
    void restore(Tables backup) {
        primary.restart();
        rewind(backup);
    }

    void rewind(Tables backup) {
        primary.rewind(backup);
        lost();
    }

    private void lost() {
        losses++;
        mayRaise |= !world.instances.isEmpty();
        world.instances.forEach(instance -> instance.connection.mayHaveSeenLoss = true);
    }

    /** Promotes the standby, while the open connections still lead to the former primary. */
    void depose(boolean commits) {
        mayRaise = true; // the former primary lacks the new rows
        deposed = primary;
        deposedCommits = commits;
        primary = primary.copy();
    }

    void heal() {
        if (deposed != null) {
            deposed.failWith(AWAY);
        }
        deposed = null;
        standby = null;
        readOnly = false;
        faultsPerMille = 0;
        primary.failWith(null);
    }
}
