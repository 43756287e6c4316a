/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import dev.quorate.api.security.TlsFiles;
import dev.quorate.api.security.TlsSettings;
import org.apiguardian.api.API;

/**
 * TLS of the client ports or the peer ports, for a {@link MemberConfig}.
 *
 * @deprecated use {@link dev.quorate.server.config.TlsConfig}
 */
@Deprecated
@API(status = API.Status.DEPRECATED)
public record TlsConfig(TlsFiles files, boolean auto, int years) {
    /** No TLS. */
    public static final TlsConfig NONE = new TlsConfig(TlsFiles.NONE, false, 1);

    dev.quorate.server.config.TlsConfig grouped() {
        return new dev.quorate.server.config.TlsConfig(TlsSettings.of(files), auto, years);
    }
}
