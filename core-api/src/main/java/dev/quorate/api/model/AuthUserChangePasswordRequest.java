/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/**
 * Request to change the password of a user.
 *
 * @param password plain password, at most 72 bytes
 * @param hashedPassword bcrypt hash in Base64, whose line breaks are ignored; used only if {@code password} is empty
 */
@API(status = API.Status.STABLE)
public record AuthUserChangePasswordRequest(String name, String password, String hashedPassword) {
    /**
     * Returns a request with a plain password.
     *
     * @param password plain password, at most 72 bytes
     */
    public static AuthUserChangePasswordRequest of(String name, String password) {
        return new AuthUserChangePasswordRequest(name, password, "");
    }

    /** Omits the password, which must not be logged. */
    @Override
    public String toString() {
        return "AuthUserChangePasswordRequest[name=" + name + "]";
    }
}
