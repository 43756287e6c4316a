/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot.state;

import dev.quorate.server.feature.backup.state.KnownSnapshot;
import java.util.List;
import org.apiguardian.api.API;

/**
 * The reason why a caller may not join or bootstrap a cluster, as given by the instance that it has called. Immutable.
 *
 * @param text the reason for people. Earlier releases do not know the kind, and wait whenever there is a text
 * @param snapshots the files that a bootstrap must include; empty unless the kind is {@code SNAPSHOTS}
 */
@API(status = API.Status.INTERNAL)
public record Obstacle(Kind kind, String text, List<KnownSnapshot> snapshots) {
    public static final Obstacle NONE = new Obstacle(Kind.NONE, "", List.of());

    /** The ordinals are sent, so the order must not change. */
    public enum Kind {
        NONE,
        /** An empty seed knows of data that no bootstrap can include, or a leader cannot admit the caller. */
        BLOCKED,
        /** An empty seed has not read its snapshot files yet. It will do that without an operator. */
        READING,
        /** An empty seed knows of snapshot files, and of no other data. */
        SNAPSHOTS
    }

    public Obstacle {
        if ((kind == Kind.NONE) != text.isEmpty() || (kind == Kind.SNAPSHOTS) == snapshots.isEmpty()) {
            throw new IllegalArgumentException("the obstacle " + kind + " does not match its text or its snapshots");
        }
    }

    public static Obstacle blocked(String text) {
        return new Obstacle(Kind.BLOCKED, text, List.of());
    }

    /** Decodes an obstacle. A later release may send an unknown kind, which must still block the caller. */
    static Obstacle decode(long number, String text, List<KnownSnapshot> snapshots) {
        if (number > 0 && number < Kind.values().length) {
            return new Obstacle(Kind.values()[(int) number], text, snapshots);
        }
        return number == 0 && text.isEmpty() ? NONE : blocked(text);
    }
}
