/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.timeline;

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
    private static final long HOUR_MILLIS = 3_600_000;

    /** Reads the result of {@link #text}; empty for other text. */
    public static Optional<RestoreId> parse(String text) {
        if (!text.matches("[0-9]{1,15}-[0-9a-f]{16}")) {
            return Optional.empty();
        }
        String[] parts = text.split("-", 2);
        return Optional.of(new RestoreId(Long.parseLong(parts[0]), HexFormat.fromHexDigitsToLong(parts[1])));
    }

    /** Returns a text such as {@code 1800000000000-5f0c9e1b7a3d2c48}. */
    public String text() {
        return millis + "-" + HexFormat.of().toHexDigits(hash);
    }

    /** Returns whether the ID is within an hour of a clock. An older one may be that of an earlier attempt. */
    public boolean isCurrent(long wallMillis) {
        return Math.abs(wallMillis - millis) <= HOUR_MILLIS;
    }

    /** Returns the token from which the IDs of the new cluster and of its members are calculated. */
    public String token(String initialClusterToken) {
        return initialClusterToken + " " + text();
    }
}
