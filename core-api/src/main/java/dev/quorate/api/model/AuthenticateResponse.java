/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/**
 * Response to a login.
 *
 * @param token token that identifies the user in later requests
 */
@API(status = API.Status.STABLE)
public record AuthenticateResponse(ResponseHeader header, String token) {
    /** Omits the token, which must not be logged. */
    @Override
    public String toString() {
        return "AuthenticateResponse[header=" + header + "]";
    }
}
