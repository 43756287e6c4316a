/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.timeline;

import dev.quorate.api.bytes.Bytes;
import java.util.Set;
import org.apiguardian.api.API;

/**
 * The response of a member to its leader: the state that it holds, and what it finds in its backup location.
 *
 * @param writing whether the member writes a backup at the moment
 * @param lastMillis the time of the last backup of the held timeline in the location; 0 for none
 * @param lastSerial the highest serial among those backups
 * @param visible the backups of all timelines in the location
 * @param restorableIndex the last entry of the held timeline that the location can restore; 0 if none, or not known
 * @param restorableMillis a time at which no later entry was committed yet
 * @param base the latest backup of the held timeline with which a restore can begin
 */
@API(status = API.Status.INTERNAL)
// More than seven components: one for each field of the message
public record TimelineStatus(
        TimelineState held,
        boolean writing,
        long lastMillis,
        long lastSerial,
        SeenBackups visible,
        long restorableIndex,
        long restorableMillis,
        Base base) {
    /**
     * The source of a full backup.
     *
     * @param writers its writer, or all members of that time if its record names none
     * @param replaced whether the responding member is among them, and no longer has the data of that time
     * @param removals the number of members that were removed before it
     */
    @API(status = API.Status.INTERNAL)
    public record Base(long serial, Set<Long> writers, boolean replaced, int removals) {
        public static final Base NONE = new Base(0, Set.of(), false, 0);
    }

    /** Returns the status of a member that has no location, or cannot read it. */
    public static TimelineStatus withoutBackups(TimelineState held, boolean writing) {
        return new TimelineStatus(held, writing, 0, 0, SeenBackups.NONE, 0, 0, Base.NONE);
    }

    public Bytes encode() {
        return TimelineCodec.encode(this);
    }

    public static TimelineStatus decode(Bytes message) {
        return TimelineCodec.decodeStatus(message);
    }
}
