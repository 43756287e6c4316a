/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.inbound;

import org.apiguardian.api.API;

/**
 * Identity of the caller of a service, as its transport knows it. Not verified yet. Immutable.
 *
 * @param trusted whether the caller is the program that embeds the member, which needs no authentication
 * @param user user with whose permissions a trusted caller acts; empty for all permissions
 * @param token the authentication token of the request; empty if there is none
 * @param certificateName common name of the verified client certificate; empty if there is none
 * @param address network address of the client, for log messages; empty if there is none
 */
@API(status = API.Status.STABLE)
public record Caller(boolean trusted, String user, String token, String certificateName, String address) {
    /** The program that embeds the member. */
    public static final Caller TRUSTED = new Caller(true, "", "", "", "");

    /** Maximum length of a token. Longer tokens are invalid. */
    public static final int TOKEN_CHARS_MAX = 64 << 10;

    /**
     * Returns the program that embeds the member, with the permissions of a user.
     *
     * @param user name of the user, not empty
     */
    public static Caller embedded(String user) {
        return new Caller(true, user, "", "", "");
    }

    /**
     * Returns a client that a transport serves.
     *
     * @param token the authentication token of the request; empty if there is none
     * @param certificateName common name of the verified client certificate; empty if there is none
     * @param address network address of the client; empty if it has none
     */
    public static Caller client(String token, String certificateName, String address) {
        return new Caller(false, "", token, certificateName, address);
    }

    /** Omits the token, which must not be logged. */
    @Override
    public String toString() {
        return trusted
                ? "Caller[trusted, user=" + user + "]"
                : "Caller[address=" + address + ", certificateName=" + certificateName + "]";
    }
}
