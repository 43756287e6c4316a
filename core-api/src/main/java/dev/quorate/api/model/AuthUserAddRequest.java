/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/**
 * Request to add a user.
 *
 * @param password plain password, at most 72 bytes
 * @param noPassword whether the user has no password and can only use a client certificate
 */
@API(status = API.Status.STABLE)
public record AuthUserAddRequest(String name, String password, boolean noPassword) {
    /**
     * Returns a request to add a user with a password.
     *
     * @param password plain password, at most 72 bytes
     */
    public static AuthUserAddRequest of(String name, String password) {
        return new AuthUserAddRequest(name, password, false);
    }

    /**
     * Returns a request to add a user that can only use a client certificate.
     *
     * @param name name of the user, which is the common name of the certificate
     */
    public static AuthUserAddRequest withoutPassword(String name) {
        return new AuthUserAddRequest(name, "", true);
    }

    /** Omits the password, which must not be logged. */
    @Override
    public String toString() {
        return "AuthUserAddRequest[name=" + name + ", noPassword=" + noPassword + "]";
    }
}
