/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared.log;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.text.FailureText;
import dev.quorate.log.shared.loop.Lane;
import dev.quorate.raft.spi.SharedLog;
import dev.quorate.raft.spi.SharedLog.Position;
import dev.quorate.raft.spi.SharedLog.Row;
import dev.quorate.raft.spi.SharedLog.StoredSnapshot;
import dev.quorate.raft.spi.SharedLog.Tail;
import dev.quorate.raft.spi.SharedLogException;
import java.util.ArrayDeque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads snapshots and then rows back from the database, and checks their hashes. It ends at the first fault. */
final class Scrub {
    @Nullable
    String fault;

    long readBytes;

    private final ArrayDeque<StoredSnapshot> snapshots;
    private final long lastRow;
    private Position position;
    private Position digest = Position.ORIGIN;
    private int nextPart;

    Scrub(List<StoredSnapshot> snapshots, Position after, long lastRow) {
        this.snapshots = new ArrayDeque<>(snapshots);
        this.lastRow = lastRow;
        position = after;
    }

    static Scrub of(StoredSnapshot... snapshots) {
        return new Scrub(List.of(snapshots), Position.ORIGIN, 0);
    }

    /** Returns the position of an answer's last row, or throws if its rows do not continue the known one. */
    static Position verify(Position known, Tail tail) {
        Position last = known;
        for (Row row : tail.rows()) {
            last = last.next(row.data());
            if (!last.equals(row.position())) {
                throw Batch.corrupt("row " + last.row() + " of the log was changed or deleted");
            }
        }
        if (tail.rows().isEmpty() && tail.head() > known.row()) {
            throw Batch.corrupt("row " + (known.row() + 1) + " of the log was deleted");
        }
        return last;
    }

    /** Makes the next call. Returns false if the scrub has ended. */
    boolean step(SharedLog log, Lane lane) {
        StoredSnapshot snapshot = snapshots.peek();
        if (fault != null || (snapshot == null && position.row() >= lastRow)) {
            return false;
        } else if (snapshot != null) {
            lane.await(
                    log.part(snapshot.id(), nextPart),
                    part -> take(snapshot, part),
                    cause -> blame(snapshot, "cannot be read: " + cause));
        } else {
            lane.await(log.reread(position), this::take, this::blameRows);
        }
        return true;
    }

    private void take(Tail tail) {
        tail.rows().forEach(row -> readBytes += Fold.sizeOf(row));
        try {
            // Without further rows, the log was truncated or restored meanwhile, which is no corruption.
            position = tail.rows().isEmpty() ? new Position(lastRow, Bytes.EMPTY) : verify(position, tail);
        } catch (SharedLogException e) {
            blameRows(FailureText.of(e));
        }
    }

    private void take(StoredSnapshot snapshot, Bytes part) {
        readBytes += part.length();
        digest = (nextPart == 0 ? snapshot.position() : digest).next(part);
        if (++nextPart >= snapshot.parts() || part.isEmpty()) {
            nextPart = 0;
            if (!digest.link().equals(Manifest.of(snapshots.remove()).digest())) {
                blame(snapshot, "has a changed or missing part");
            }
        }
    }

    private void blame(StoredSnapshot snapshot, String cause) {
        fault = "the snapshot at row " + snapshot.position().row() + " " + cause;
    }

    private void blameRows(String cause) {
        fault = "the log cannot be replayed: " + cause;
    }
}
