/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.connect;

import java.io.IOException;
import java.net.URI;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Server of an HTTP URL. {@link URI} itself finds no host in a name with an underscore.
 *
 * @param authority host and port as in the URL, without user info
 * @param host name or IP address, without brackets
 */
record Origin(boolean secure, String authority, String host, int port) {
    private static final Pattern AUTHORITY = Pattern.compile("(?:\\[([^\\]]+)]|([^:]+))(?::([0-9]{1,5})?)?");

    static Origin of(URI url) throws IOException {
        boolean secure = "https".equalsIgnoreCase(url.getScheme());
        String raw = url.getRawAuthority() == null ? "" : url.getRawAuthority();
        String authority = raw.substring(raw.lastIndexOf('@') + 1);
        Matcher parts = AUTHORITY.matcher(authority);
        if ((secure || "http".equalsIgnoreCase(url.getScheme())) && parts.matches()) {
            int port = parts.group(3) != null ? Integer.parseInt(parts.group(3)) : secure ? 443 : 80;
            if (port <= 0xFFFF) {
                return new Origin(secure, authority, parts.group(1) != null ? parts.group(1) : parts.group(2), port);
            }
        }
        throw new IOException("the address " + authority + " is not of the form http://host:port");
    }

    String hostAndPort() {
        return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
    }
}
