/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.route;

import dev.quorate.api.bytes.Bytes;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apiguardian.api.API;

/**
 * A reply that is complete in memory.
 *
 * @param status HTTP status code
 * @param headers values by name, in the order in which they are sent
 * @param body may be empty
 */
@API(status = API.Status.INTERNAL)
public record Page(int status, Map<String, String> headers, Bytes body) implements Reply {
    /** Name of the header with the type of the body. */
    public static final String TYPE = "Content-Type";

    /** Type of plain text. */
    public static final String TEXT = "text/plain; charset=utf-8";

    private static final String SNIFF = "X-Content-Type-Options";
    private static final int OK = 200;
    private static final int TEMPORARY_REDIRECT = 307;
    private static final int BAD_REQUEST = 400;
    private static final int METHOD_NOT_ALLOWED = 405;

    /** Copies the headers. */
    public Page {
        headers = Collections.unmodifiableMap(new LinkedHashMap<>(headers));
    }

    /**
     * Returns a page with status 200.
     *
     * @param type type of the body, such as {@link #TEXT}
     */
    public static Page ok(String type, String body) {
        return new Page(OK, Map.of(TYPE, type), Bytes.utf8(body));
    }

    /** Returns an empty page with status 200. */
    public static Page empty() {
        return new Page(OK, Map.of(), Bytes.EMPTY);
    }

    /**
     * Returns plain text that browsers must not interpret as anything else.
     *
     * @param status HTTP status code
     */
    public static Page text(int status, String body) {
        Map<String, String> headers = new LinkedHashMap<>();
        headers.put(TYPE, TEXT);
        headers.put(SNIFF, "nosniff");
        return new Page(status, headers, Bytes.utf8(body));
    }

    /**
     * Returns the page that Go's {@code http.Error} writes: the message and a line feed.
     *
     * @param status HTTP status code
     * @param message the reason
     */
    public static Page error(int status, String message) {
        return text(status, message + "\n");
    }

    /**
     * Returns the reply to a request that is not valid HTTP. The server closes the connection after it.
     *
     * @param message the reason
     */
    public static Page badRequest(String message) {
        Map<String, String> headers = new LinkedHashMap<>();
        headers.put(TYPE, TEXT);
        headers.put("Connection", "close");
        return new Page(BAD_REQUEST, headers, Bytes.utf8(message));
    }

    /** Returns the reply to a request with a method that its path does not support. */
    static Page methodNotAllowed(String allowed) {
        return error(METHOD_NOT_ALLOWED, "Method Not Allowed").with("Allow", allowed);
    }

    /** Redirects a client to another path; the body, if there is one, links to it. */
    static Page redirect(String location, boolean hasBody) {
        if (!hasBody) {
            return new Page(TEMPORARY_REDIRECT, Map.of("Location", location), Bytes.EMPTY);
        }
        String escaped = location.replace("&", "&amp;")
                .replace("<", "&lt;")
                .replace(">", "&gt;")
                .replace("\"", "&#34;")
                .replace("'", "&#39;");
        return new Page(
                        TEMPORARY_REDIRECT,
                        Map.of(TYPE, "text/html; charset=utf-8"),
                        Bytes.utf8("<a href=\"" + escaped + "\">Temporary Redirect</a>.\n\n"))
                .with("Location", location);
    }

    /**
     * Adds a header before the existing ones.
     *
     * @return the changed page
     */
    public Page with(String name, String value) {
        Map<String, String> more = new LinkedHashMap<>();
        more.put(name, value);
        more.putAll(headers);
        return new Page(status, more, body);
    }
}
