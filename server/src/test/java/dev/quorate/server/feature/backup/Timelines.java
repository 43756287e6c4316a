/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.member.runtime.SystemClock;
import dev.quorate.raft.spi.LogReader;
import dev.quorate.server.feature.backup.segment.LogMark;
import dev.quorate.server.feature.backup.segment.LogSource;
import dev.quorate.server.feature.backup.state.BackupOwner;
import dev.quorate.server.feature.backup.state.TimelineSelection;
import dev.quorate.server.timeline.Ancestry;
import dev.quorate.server.timeline.Lineage;
import dev.quorate.server.timeline.Position;
import dev.quorate.server.timeline.Timeline;
import dev.quorate.server.timeline.TimelineId;
import dev.quorate.server.timeline.TimelineState;
import java.util.function.Supplier;

/** Timelines for tests. The models name a timeline by its number, and use 0 for none. */
final class Timelines {
    private Timelines() {}

    /** The log of a member that archives nothing. */
    static final LogSource NO_LOG = logAt(() -> new LogMark(0, 0, 0));

    static LogSource logAt(Supplier<LogMark> applied) {
        return new LogSource() {
            @Override
            public LogReader reader() {
                return NO_ENTRIES;
            }

            @Override
            public LogMark mark() {
                return applied.get();
            }
        };
    }

    static InitialSnapshots.Search search(SnapshotFormat format, BackupOwner seeds) {
        return search(format, seeds, TimelineSelection.NONE, RestoreContext.DIRECT);
    }

    static InitialSnapshots.Search search(
            SnapshotFormat format, BackupOwner seeds, TimelineSelection selection, RestoreContext context) {
        return new InitialSnapshots.Search(format, seeds, selection, context, new ProgressLog(new SystemClock()));
    }

    static Timeline of(long id) {
        return new Timeline(new TimelineId(id), 0, Ancestry.NONE);
    }

    static long idOf(TimelineState held) {
        return held instanceof Timeline timeline ? timeline.id().value() : 0;
    }

    static long serialOf(TimelineState held) {
        return held instanceof Timeline timeline ? timeline.serial() : 0;
    }

    /** Returns a recovery that has skipped the revisions between two. */
    static Lineage.Fork skipping(long last, long next) {
        return new Lineage.Fork(1, 0, Position.START, last, next);
    }
}
