/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.security;

import org.apiguardian.api.API;

/** The form of the token that an instance without its database gives to root. It permits only a snapshot. */
@API(status = API.Status.INTERNAL)
public final class SnapshotToken {
    public static final String PREFIX = "snapshot-only-";

    private SnapshotToken() {}

    /** Returns whether a token has this form. It need not be valid. */
    public static boolean is(String token) {
        return token.startsWith(PREFIX);
    }
}
