/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.channel;

import dev.quorate.api.security.CertificateRules;
import dev.quorate.api.security.Tls;
import dev.quorate.api.security.TlsFiles;
import dev.quorate.api.security.TlsProtocols;
import dev.quorate.api.security.TlsSettings;
import dev.quorate.connect.Sockets;
import dev.quorate.security.PemTls;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;

/** TLS connections under the same certificate rules as those of a member. Loaded only by commands that use TLS. */
final class ClientTls {
    /** A command may have a client for each member, and a pipe with the authorities can be read only once. */
    private static final Map<Certificates, ClientTls> FROM_PIPES = new HashMap<>();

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
    static synchronized ClientTls load(Certificates settings) throws IOException {
        ClientTls known = FROM_PIPES.isEmpty() ? null : FROM_PIPES.get(settings); // the first hash is slow
        if (known != null) {
            return known;
        }
        TlsSettings tls = new TlsSettings(
                new TlsFiles(settings.cert(), settings.key(), "", "", settings.authorities(), ""),
                CertificateRules.NONE.withServerName(settings.serverName()),
                TlsProtocols.DEFAULTS,
                settings.skipVerify());
        ClientTls loaded = new ClientTls(new PemTls().loadClient(tls), settings.serverName());
        if (!settings.authorities().isEmpty() && !Files.isRegularFile(Path.of(settings.authorities()))) {
            FROM_PIPES.put(settings, loaded);
        }
        return loaded;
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
