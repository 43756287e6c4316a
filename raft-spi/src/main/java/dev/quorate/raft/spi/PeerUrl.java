/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import dev.quorate.api.url.MemberUrl;
import java.util.List;
import org.apiguardian.api.API;

/**
 * URL at which a member listens for other members or is reached by them. Immutable.
 *
 * @param tls whether connections use TLS
 * @param host host name or IP address without brackets; path of a Unix domain socket
 * @param port 1 to 65535, or 0 to listen on a free port; -1 for a Unix domain socket
 */
@API(status = API.Status.INTERNAL)
public record PeerUrl(boolean tls, String host, int port) {
    private static final int HTTP_PORT = 80;
    private static final int HTTPS_PORT = 443;
    private static final int PORT_MAX = 65_535;
    private static final int UNIX = -1;

    /**
     * Parses a URL. Ignores its path.
     *
     * @param url the URL; surrounding spaces are ignored
     * @return the parsed URL; the default ports are 80 and 443
     * @throws IllegalArgumentException if the URL is malformed, or its scheme is not http, https, unix or unixs
     */
    public static PeerUrl of(String url) {
        MemberUrl parsed = MemberUrl.parse(url);
        if (parsed.isUnix() && !parsed.address().isEmpty()) {
            return new PeerUrl(parsed.isSecure(), parsed.address(), UNIX);
        }
        if (!parsed.scheme().equals("http") && !parsed.scheme().equals("https")) {
            throw new IllegalArgumentException("URL of a peer must be http://HOST:PORT or https://HOST:PORT: " + url);
        }
        int port = parsed.port() >= 0 ? parsed.port() : parsed.isSecure() ? HTTPS_PORT : HTTP_PORT;
        if (parsed.host().isEmpty() || port > PORT_MAX) {
            throw new IllegalArgumentException("URL of a peer has no host or no valid port: " + url);
        }
        return new PeerUrl(parsed.isSecure(), parsed.host(), port);
    }

    /**
     * Parses the URLs of a member.
     *
     * @param urls one URL or more
     * @return the parsed URLs in the same order
     * @throws IllegalArgumentException if a URL is malformed or the list is empty
     */
    public static List<PeerUrl> all(List<String> urls) {
        if (urls.isEmpty()) {
            throw new IllegalArgumentException("a peer has no URL");
        }
        return urls.stream().map(PeerUrl::of).toList();
    }

    /** Returns whether this is a Unix domain socket. */
    public boolean isUnix() {
        return port == UNIX;
    }

    /** Returns the URL with its port and without a path. */
    @Override
    public String toString() {
        if (isUnix()) {
            return (tls ? "unixs://" : "unix://") + host;
        }
        return (tls ? "https://" : "http://") + (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
    }
}
