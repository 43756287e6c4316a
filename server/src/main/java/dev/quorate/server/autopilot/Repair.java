/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.autopilot;

import dev.quorate.server.backup.KnownSnapshot;
import java.util.Objects;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * The part of a record that says what a disaster has left of the data, or what is still to be done to it. Immutable.
 *
 * @param snapshot null unless the step is {@code EXPORTED} or {@code RESTORE}
 */
@API(status = API.Status.INTERNAL)
public record Repair(Step step, @Nullable KnownSnapshot snapshot) {
    public static final Repair NONE = of(Step.NONE);

    /** The order is stored. */
    public enum Step {
        NONE,
        /** The data has failed a checksum. It is never read again, and never deleted. */
        CORRUPT,
        /** The log of a recovery has to be applied, and then the revision raised. */
        BUMP,
        /** The log has to be applied, and then the store written to a snapshot. */
        EXPORT,
        /** The data is in the snapshot. The instance counts as empty for a bootstrap that has this data. */
        EXPORTED,
        /** The cluster starts from the snapshot, which its only voter has to restore. */
        RESTORE
    }

    static Repair of(Step step) {
        return new Repair(step, null);
    }

    KnownSnapshot file() {
        return Objects.requireNonNull(snapshot);
    }
}
