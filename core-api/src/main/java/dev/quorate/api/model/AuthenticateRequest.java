/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/**
 * Request for an authentication token.
 *
 * @param name name of the user
 * @param password plain password
 */
@API(status = API.Status.STABLE)
public record AuthenticateRequest(String name, String password) {
    /** Omits the password, which must not be logged. */
    @Override
    public String toString() {
        return "AuthenticateRequest[name=" + name + "]";
    }
}
