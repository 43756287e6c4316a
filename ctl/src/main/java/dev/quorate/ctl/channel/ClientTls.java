/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.channel;

import dev.quorate.api.security.CertificateRules;
import dev.quorate.api.security.Tls;
import dev.quorate.api.security.TlsFiles;
import dev.quorate.api.security.TlsProtocols;
import dev.quorate.api.security.TlsSettings;
import dev.quorate.connect.Sockets;
import dev.quorate.security.PemTls;
import java.io.File;
import java.io.IOException;
import java.net.Socket;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;

/** TLS connections under the same certificate rules as those of a member. Loaded only by commands that use TLS. */
final class ClientTls {
    private final Tls.Credentials credentials;
    private final String serverName;

    private ClientTls(Tls.Credentials credentials, String serverName) {
        this.credentials = credentials;
        this.serverName = serverName;
    }

    /**
     * Checks the files. Certificate and key are read again for each handshake.
     *
     * @throws IOException if a file is missing or malformed; the message has the text of etcd
     */
    static ClientTls load(Certificates settings) throws IOException {
        for (String file : List.of(settings.cert(), settings.key(), settings.authorities())) {
            if (!file.isEmpty() && new File(file).exists() && !new File(file).isFile()) {
                PemTls.readForCommand(file);
            }
        }
        TlsSettings tls = new TlsSettings(
                new TlsFiles(settings.cert(), settings.key(), "", "", settings.authorities(), ""),
                CertificateRules.NONE.withServerName(settings.serverName()),
                TlsProtocols.DEFAULTS,
                settings.skipVerify());
        return new ClientTls(new PemTls().loadClient(tls), settings.serverName());
    }

    /** Returns a new context, so that no earlier session is resumed with a certificate that has been replaced. */
    SSLContext context() {
        return credentials.newContext();
    }

    /** Performs the handshake on a connected socket. */
    SSLSocket connect(Socket socket, Endpoint endpoint, String protocol) throws IOException {
        String name = serverName.isEmpty() ? endpoint.serverName() : serverName;
        return Sockets.secure(socket, context(), name, endpoint.port(), protocol);
    }
}
