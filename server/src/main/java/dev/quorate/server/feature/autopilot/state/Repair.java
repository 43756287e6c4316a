/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot.state;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.server.feature.backup.state.KnownSnapshot;
import java.util.Objects;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * The part of a record that says what is wrong with the data, or which step of a recovery is due. Immutable.
 *
 * @param snapshot null unless the step is {@code EXPORTED} or {@code RESTORE}
 * @param former the encoded record from before the data was marked as corrupt, to which the instance may return;
 *     otherwise empty. It is also empty if the instance was no member then, or if an earlier release has made the mark
 */
@API(status = API.Status.INTERNAL)
public record Repair(Step step, @Nullable KnownSnapshot snapshot, Bytes former) {
    public static final Repair NONE = of(Step.NONE);

    public Repair {
        if ((snapshot != null) != (step == Step.EXPORTED || step == Step.RESTORE)) {
            throw new IllegalArgumentException("the repair " + step + " does not match its snapshot");
        } else if (!former.isEmpty() && step != Step.CORRUPT) {
            throw new IllegalArgumentException("the repair " + step + " does not match its former record");
        }
    }

    public Repair(Step step, @Nullable KnownSnapshot snapshot) {
        this(step, snapshot, Bytes.EMPTY);
    }

    /** The ordinals are stored, so the order must not change. */
    public enum Step {
        NONE,
        /** The data has failed a checksum. It is used again only if a full check finds it intact. */
        CORRUPT,
        /** The log of a recovery has to be applied, and then the revision raised. */
        BUMP,
        /** The log has to be applied, and then the store written to a snapshot. */
        EXPORT,
        /** The data was written to the snapshot. The instance allows only a bootstrap that includes this data. */
        EXPORTED,
        /** The cluster is bootstrapped from the snapshot, and its only voter has to restore that file. */
        RESTORE
    }

    public static Repair of(Step step) {
        return new Repair(step, null);
    }

    public KnownSnapshot file() {
        return Objects.requireNonNull(snapshot);
    }
}
