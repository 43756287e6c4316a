/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.timeline;

import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Optional;
import org.apiguardian.api.API;

/**
 * The value that all members of one restore share, and that no earlier restore had. The new cluster's IDs and revision
 * follow from it, so the members need no agreement at their startup.
 *
 * @param millis the time that counts as the clock of the restore
 * @param hash of that time and all bytes of the file; random if the restore has one member and makes its own ID
 */
@API(status = API.Status.INTERNAL)
public record RestoreId(long millis, long hash) {
    /** Reads the result of {@link #text}; empty for other text. */
    public static Optional<RestoreId> parse(String text) {
        int end = text.lastIndexOf('-');
        try {
            long millis = Instant.parse(text.substring(0, Math.max(end, 0))).toEpochMilli();
            return Optional.of(new RestoreId(millis, HexFormat.fromHexDigitsToLong(text.substring(end + 1))));
        } catch (DateTimeException | ArithmeticException | IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /** Returns a text such as {@code 2027-01-10T11:06:00.123Z-5f0c9e1b7a3d2c48}. */
    public String text() {
        return Instant.ofEpochMilli(millis) + "-" + HexFormat.of().toHexDigits(hash);
    }

    /** Returns whether the ID is within an hour of a clock. An older one may be that of an earlier attempt. */
    public boolean isCurrent(long wallMillis) {
        return Math.abs(wallMillis - millis) <= Duration.ofHours(1).toMillis();
    }

    /** Returns the token from which the IDs of the new cluster and of its members are calculated. */
    public String token(String initialClusterToken) {
        return initialClusterToken + " " + text();
    }
}
