/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config;

import dev.quorate.api.security.TlsSettings;
import org.apiguardian.api.API;

/**
 * TLS for the {@code https} URLs of one side, clients or peers. Immutable.
 *
 * @param settings certificates and rules
 * @param auto whether to create a self-signed certificate in the data directory if no files are given
 * @param selfSignedYears validity of a self-signed certificate in years
 */
@API(status = API.Status.STABLE)
public record TlsConfig(TlsSettings settings, boolean auto, int selfSignedYears) {
    /** No TLS. */
    public static final TlsConfig NONE = new TlsConfig(TlsSettings.NONE, false, 1);
}
