/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.timeline;

import dev.quorate.api.bytes.Bytes;
import org.apiguardian.api.API;

/** What a member holds: a {@link Timeline}, or only the {@link Ancestry} of one whose ID no leader has drawn yet. */
@API(status = API.Status.INTERNAL)
public sealed interface TimelineState permits Timeline, Ancestry {
    Ancestry ancestry();

    /** Returns the ancestry of a log that continues this one after an entry. */
    Ancestry forkAt(Position end);

    /** Returns whether this is a timeline, and has the given ID. */
    default boolean is(TimelineId id) {
        return this instanceof Timeline timeline && timeline.id().equals(id);
    }

    default Bytes encode() {
        return TimelineCodec.encode(this);
    }

    static TimelineState decode(Bytes message) {
        return TimelineCodec.decode(message);
    }
}
