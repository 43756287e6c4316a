/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.schema;

import org.apiguardian.api.API;

/**
 * Header of a command: the message {@code etcdserverpb.RequestHeader}.
 *
 * @param id request id, unsigned; the proposing member finds its pending proposal by it
 * @param username user of the request; empty if authentication is disabled
 * @param authRevision auth revision at which the permission was checked; 0 if authentication is disabled
 */
@API(status = API.Status.INTERNAL)
public record CommandHeader(long id, String username, long authRevision) {
    /** Creates the header of a request without authentication. */
    public static CommandHeader of(long id) {
        return new CommandHeader(id, "", 0);
    }
}
