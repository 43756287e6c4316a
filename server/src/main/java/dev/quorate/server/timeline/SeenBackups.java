/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.timeline;

import java.util.Map;
import org.apiguardian.api.API;

/**
 * A summary of the backups in a location.
 *
 * @param ends for each timeline, the last entry that the location has; the oldest timeline first
 * @param millis the time of the latest backup
 */
@API(status = API.Status.INTERNAL)
public record SeenBackups(Map<TimelineId, Position> ends, long millis) {
    public static final SeenBackups NONE = new SeenBackups(Map.of(), 0);

    public SeenBackups plus(SeenBackups later) {
        return new SeenBackups(Position.union(ends, later.ends), Math.max(millis, later.millis));
    }
}
