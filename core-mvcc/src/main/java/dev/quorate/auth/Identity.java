/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.auth;

import dev.quorate.schema.CommandHeader;
import org.apiguardian.api.API;

/**
 * User of a request, and the auth revision at which the user was authenticated.
 *
 * @param user name of the user; empty if there is none
 * @param revision the auth revision, unsigned; 0 if there is no user
 */
@API(status = API.Status.INTERNAL)
public record Identity(String user, long revision) {
    /** A request without a user. */
    public static final Identity NONE = new Identity("", 0);

    /** The member itself, or a program that embeds it. Has all permissions at any auth revision. */
    public static final Identity ROOT = new Identity("root", Long.MAX_VALUE);

    public static Identity of(CommandHeader header) {
        return new Identity(header.username(), header.authRevision());
    }
}
