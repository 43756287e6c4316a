/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.url;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import org.apiguardian.api.API;

/**
 * URL on which a member listens or is reached. Immutable.
 *
 * <p>Accepts and rejects the same URLs as etcd, with the same messages, except that details of malformed IPv6 addresses
 * are omitted. Sources: etcd v3.7.1, {@code client/pkg/types/urls.go}, and {@code url.Parse} of Go 1.26.
 *
 * @param scheme scheme in lower case
 * @param address {@code HOST:PORT}, with IPv6 addresses in brackets; for {@code unix} and {@code unixs} the path of the
 *     socket
 * @param path part after the authority
 * @param text the URL in the form that etcd prints
 */
@API(status = API.Status.INTERNAL)
public record MemberUrl(String scheme, String address, String path, String text) {
    private static final int PORT_MAX = 65_535;
    private static final int HEX = 16;
    private static final int DELETE = 0x7f;
    private static final String IN_USER_INFO = "-._:~!$&'()*+,;=%@";
    private static final String IN_HOST = "-._~!$&'()*+,;=:[]<>\"";

    /**
     * Parses URLs of members.
     *
     * @param urls at least one; spaces around them are ignored
     * @return the URLs, sorted by text
     * @throws IllegalArgumentException if one of them is neither {@code http://HOST:PORT}, {@code https://HOST:PORT}
     *     nor a {@code unix} or {@code unixs} URL; the message names it
     */
    public static List<MemberUrl> list(List<String> urls) {
        if (urls.isEmpty()) {
            throw new IllegalArgumentException("no valid URLs given");
        }
        List<MemberUrl> list = new ArrayList<>();
        for (String each : urls) {
            MemberUrl url = parse(each);
            switch (url.scheme) {
                case "http", "https" -> {
                    if (url.address.lastIndexOf(':') <= url.address.lastIndexOf(']')) {
                        throw new IllegalArgumentException(
                                "URL address does not have the form \"host:port\": " + each.strip());
                    }
                    if (!url.path.isEmpty()) {
                        throw new IllegalArgumentException("URL must not contain a path: " + each.strip());
                    }
                }
                case "unix", "unixs" -> {}
                default ->
                    throw new IllegalArgumentException(
                            "URL scheme must be http, https, unix, or unixs: " + each.strip());
            }
            list.add(url);
        }
        list.sort(Comparator.comparing(MemberUrl::text));
        return List.copyOf(list);
    }

    /**
     * Parses a URL of any scheme, with or without a port.
     *
     * @param text the URL; spaces around it are ignored
     * @return its parts
     * @throws IllegalArgumentException if it is malformed; the message names it
     */
    public static MemberUrl parse(String text) {
        String url = text.strip();
        String shown = before(url, '#');
        try {
            return split(url, shown);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("parse " + quoted(shown) + ": " + e.getMessage(), e);
        }
    }

    /** Returns whether connections to this URL use TLS. */
    public boolean isSecure() {
        return scheme.equals("https") || scheme.equals("unixs");
    }

    /** Returns whether this URL names a Unix domain socket. */
    public boolean isUnix() {
        return scheme.equals("unix") || scheme.equals("unixs");
    }

    /**
     * Returns the host.
     *
     * @return a name or an address, IPv6 without brackets; may be empty
     */
    public String host() {
        int colon = address.lastIndexOf(':');
        String host = colon > address.lastIndexOf(']') ? address.substring(0, colon) : address;
        return host.startsWith("[") ? host.substring(1, host.length() - 1) : host;
    }

    /**
     * Returns the port.
     *
     * @return -1 if there is none; 65536 for every number that is too large
     */
    public int port() {
        int colon = address.lastIndexOf(':');
        if (colon <= address.lastIndexOf(']') || colon == address.length() - 1) {
            return -1;
        }
        int port = 0;
        for (char digit : address.substring(colon + 1).toCharArray()) {
            if (!isDigit(digit)) { // the colon is part of the path of a socket
                return -1;
            }
            port = Math.min(10 * port + digit - '0', PORT_MAX + 1);
        }
        return port;
    }

    @Override
    public String toString() {
        return text;
    }

    private static MemberUrl split(String url, String beforeFragment) {
        if (beforeFragment.chars().anyMatch(c -> c < ' ' || c == DELETE)) {
            throw new IllegalArgumentException("net/url: invalid control character in URL");
        }
        int colon = schemeEnd(url);
        String scheme = url.substring(0, colon).toLowerCase(Locale.ROOT);
        if (scheme.isEmpty()) {
            if (before(url, '/').contains(":")) {
                throw new IllegalArgumentException("first path segment in URL cannot contain colon");
            }
            return new MemberUrl("", "", url, url);
        }
        String rest = before(beforeFragment.substring(colon + 1), '?');
        String authority = rest.startsWith("//") ? before(rest.substring(2), '/') : "";
        String path = rest.startsWith("//") ? rest.substring(2 + authority.length()) : rest;
        String host = host(authority, scheme.startsWith("http"));
        boolean unix = scheme.startsWith("unix");
        return new MemberUrl(
                scheme,
                unix && path.startsWith("/") ? host + unescaped(path, false) : host,
                path,
                scheme + escaped(url.substring(colon)));
    }

    /** Returns the index of the colon after the scheme, 0 if there is no scheme. */
    private static int schemeEnd(String url) {
        for (int i = 0; i < url.length(); i++) {
            char c = url.charAt(i);
            if (c == ':') {
                if (i == 0) {
                    throw new IllegalArgumentException("missing protocol scheme");
                }
                return i;
            }
            boolean allowed = isLetter(c) || (i > 0 && (isDigit(c) || "+-.".indexOf(c) >= 0));
            if (!allowed) {
                return 0;
            }
        }
        return 0;
    }

    /** Returns the host and the port of an authority, decoded and without credentials. */
    private static String host(String authority, boolean oneColon) {
        int at = authority.lastIndexOf('@');
        String host = authority.substring(at + 1);
        String port = "";
        int bracket = host.lastIndexOf('[');
        if (bracket > 0) {
            throw new IllegalArgumentException("invalid IP-literal");
        } else if (bracket == 0) {
            int end = host.lastIndexOf(']');
            if (end < 0) {
                throw new IllegalArgumentException("missing ']' in host");
            }
            port = host.substring(end + 1);
        } else if (host.indexOf(':') >= 0) {
            port = host.substring(oneColon ? host.indexOf(':') : host.lastIndexOf(':'));
        }
        if (!port.isEmpty()
                && (port.charAt(0) != ':' || !port.substring(1).chars().allMatch(c -> isDigit((char) c)))) {
            throw new IllegalArgumentException("invalid port " + quoted(port) + " after host");
        }
        String decoded = unescaped(host, true);
        if (bracket == 0) {
            IpAddresses.checkBracketed(decoded.substring(1, decoded.lastIndexOf(']')));
        }
        checkUserInfo(authority.substring(0, Math.max(at, 0)));
        return decoded;
    }

    private static void checkUserInfo(String userInfo) {
        if (!userInfo.chars().allMatch(c -> isLetter((char) c) || isDigit((char) c) || IN_USER_INFO.indexOf(c) >= 0)) {
            throw new IllegalArgumentException("net/url: invalid userinfo");
        }
        unescaped(userInfo, false);
    }

    /** Decodes percent-encoding. In a host, only non-ASCII bytes and the percent sign may be encoded. */
    private static String unescaped(String text, boolean host) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        byte[] raw = text.getBytes(StandardCharsets.UTF_8);
        for (int i = 0; i < raw.length; i++) {
            char c = (char) (raw[i] & 0xff);
            if (c == '%') {
                String escape = new String(raw, i, Math.min(3, raw.length - i), StandardCharsets.UTF_8);
                int value = escape.matches("%[0-9a-fA-F]{2}") ? Integer.parseInt(escape.substring(1), HEX) : -1;
                if (value < 0 || (host && value <= DELETE && value != '%')) {
                    throw new IllegalArgumentException("invalid URL escape " + quoted(escape));
                }
                bytes.write(value);
                i += 2;
            } else if (host && c <= DELETE && !isLetter(c) && !isDigit(c) && IN_HOST.indexOf(c) < 0) {
                throw new IllegalArgumentException("invalid character " + quoted(String.valueOf(c)) + " in host name");
            } else {
                bytes.write(raw[i]);
            }
        }
        return bytes.toString(StandardCharsets.UTF_8);
    }

    /** Percent-encodes spaces and non-ASCII characters. */
    private static String escaped(String text) {
        StringBuilder escaped = new StringBuilder();
        for (byte b : text.getBytes(StandardCharsets.UTF_8)) {
            if (b <= ' ') {
                escaped.append(String.format(Locale.ROOT, "%%%02X", b & 0xff));
            } else {
                escaped.append((char) b);
            }
        }
        return escaped.toString();
    }

    /** Quotes a text as Go's {@code %q}. */
    private static String quoted(String text) {
        StringBuilder quoted = new StringBuilder("\"");
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            switch (c) {
                case '"', '\\' -> quoted.append('\\').append(c);
                case '\t' -> quoted.append("\\t");
                case '\n' -> quoted.append("\\n");
                case '\r' -> quoted.append("\\r");
                default -> {
                    if (c < ' ' || c == DELETE) {
                        quoted.append(String.format(Locale.ROOT, "\\x%02x", (int) c));
                    } else {
                        quoted.append(c);
                    }
                }
            }
        }
        return quoted.append('"').toString();
    }

    private static String before(String text, char separator) {
        int end = text.indexOf(separator);
        return end < 0 ? text : text.substring(0, end);
    }

    private static boolean isLetter(char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    }

    private static boolean isDigit(char c) {
        return c >= '0' && c <= '9';
    }
}
