/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.backup;

import dev.quorate.server.timeline.Ancestry;
import dev.quorate.server.timeline.Lineage;
import dev.quorate.server.timeline.Position;
import dev.quorate.server.timeline.Timeline;
import dev.quorate.server.timeline.TimelineId;
import dev.quorate.server.timeline.TimelineState;

/** Timelines for tests. The models name a timeline by its number, and use 0 for none. */
final class Timelines {
    private Timelines() {}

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
