/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.route;

import org.apiguardian.api.API;

/** Thrown when a request has a longer body than its handler accepts. */
@API(status = API.Status.INTERNAL)
public final class BodyTooLargeException extends RuntimeException {
    private static final long serialVersionUID = 1;

    BodyTooLargeException() {
        super("http: request body too large", null, false, false);
    }
}
