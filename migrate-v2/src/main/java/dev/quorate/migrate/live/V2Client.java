/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate.live;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.connect.HttpCaller;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import javax.net.ssl.SSLContext;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * HTTP client of the v2 API. Thread-safe.
 *
 * <p>A request goes to the next endpoint if no connection is established. A {@code GET} also does so after a later
 * failure; a write does not, because it may have taken effect.
 */
@API(status = API.Status.INTERNAL)
public final class V2Client {
    private static final String HEX = "0123456789ABCDEF";

    private final List<URI> endpoints;
    private final @Nullable String credentials;
    private final HttpCaller http;
    private volatile int current;

    /**
     * Creates a client. Opens no connection.
     *
     * @param endpoints URLs with the scheme {@code http} or {@code https}
     * @param credentials {@code user:password} for basic authentication; if null, the user info of each URL
     * @param tls context for {@code https}; if null, one with the trust store of the JVM
     * @throws IllegalArgumentException if an endpoint is not such a URL
     */
    public V2Client(List<URI> endpoints, @Nullable String credentials, @Nullable SSLContext tls) {
        for (URI endpoint : endpoints) {
            String scheme = endpoint.getScheme();
            if (!("http".equalsIgnoreCase(scheme) || "https".equalsIgnoreCase(scheme))
                    || endpoint.getRawAuthority() == null) {
                throw new IllegalArgumentException("the address "
                        + endpoint.toString().replaceFirst("[^/]*@", "") + " is not of the form http://host:port");
            }
        }
        this.endpoints = List.copyOf(endpoints);
        this.credentials = credentials;
        this.http = new HttpCaller(tls == null ? null : () -> tls, null);
    }

    /** Request for a key. Not thread-safe. */
    public static final class Request {
        private final String method;
        private final Bytes key;
        private final Map<String, Bytes> query = new LinkedHashMap<>();
        private final Map<String, Bytes> form = new LinkedHashMap<>();
        private String root = "/v2/keys";
        private int limitMillis;

        /**
         * Creates a request without parameters and without a time limit.
         *
         * @param method {@code GET}, {@code PUT}, {@code POST} or {@code DELETE}
         * @param key path below {@code /v2/keys}, not escaped; the leading slash is optional
         */
        public Request(String method, Bytes key) {
            this.method = method;
            this.key = key;
        }

        /** Returns the request that asks whether authentication is enabled. */
        static Request authStatus() {
            Request request = new Request("GET", Bytes.utf8("enable"));
            request.root = "/v2/auth";
            return request;
        }

        /** Sets a parameter of the URL. */
        public Request query(String name, Bytes value) {
            query.put(name, value);
            return this;
        }

        /** Sets a parameter of the URL. */
        public Request query(String name, String value) {
            return query(name, Bytes.utf8(value));
        }

        /** Sets a parameter of the body of a {@code PUT} or {@code POST}. */
        public Request form(String name, Bytes value) {
            form.put(name, value);
            return this;
        }

        /** Sets a parameter of the body of a {@code PUT} or {@code POST}. */
        public Request form(String name, String value) {
            return form(name, Bytes.utf8(value));
        }

        /** Sets the longest wait for a connection and for each part of the response. Zero suits a long poll. */
        public Request limit(Duration limit) {
            limitMillis =
                    (int) Math.min(Integer.MAX_VALUE, limit.plusNanos(999_999).toMillis());
            return this;
        }

        /** Returns path and query, escaped. Segments {@code .} and {@code ..} do not lead out of the key space. */
        private String target() {
            String path = URI.create("/" + escape(key, "/").replaceFirst("^/+", ""))
                    .normalize()
                    .getRawPath()
                    .replaceFirst("^(/\\.\\.(?=/|$))+", "");
            return root + path + (query.isEmpty() ? "" : "?" + encode(query));
        }
    }

    /**
     * Response with any status.
     *
     * @param headers first value of each header; names are compared without regard to case
     * @param body empty if the server has ended a long poll without an event
     */
    public record Response(int status, Map<String, String> headers, Bytes body) {}

    /** No connection was established, so the request has had no effect. */
    public static final class NotConnectedException extends IOException {
        private static final long serialVersionUID = 1L;

        private NotConnectedException(String message, IOException cause) {
            super(message, cause);
        }
    }

    /**
     * Sends a request and reads the whole response.
     *
     * @throws IOException if no endpoint answers; its cause is the failure of the last one
     */
    public Response send(Request request) throws IOException {
        return send(
                request, (status, headers, body) -> new Response(status, headers, Bytes.copyOf(body.readAllBytes())));
    }

    /** @param reader called again if the request goes to another endpoint */
    <T> T send(Request request, HttpCaller.Reader<T> reader) throws IOException {
        IOException failure = new IOException("there is no endpoint");
        int first = current;
        for (int i = 0; i < endpoints.size(); i++) {
            int number = (first + i) % endpoints.size();
            URI endpoint = endpoints.get(number);
            boolean reads = request.method.equals("GET");
            try {
                return http.send(toHttp(endpoint, request), reader);
            } catch (IOException thrown) {
                boolean connected = !(thrown instanceof HttpCaller.NotConnectedException);
                IOException e = !connected && thrown.getCause() instanceof IOException cause ? cause : thrown;
                String message = (reads ? "cannot read from " : "cannot write to ") + host(endpoint) + ": "
                        + (e.getClass() == IOException.class ? e.getMessage() : e);
                failure = connected ? new IOException(message, e) : new NotConnectedException(message, e);
                current = (number + 1) % endpoints.size();
                if (connected && !reads) {
                    break;
                }
            }
        }
        throw failure;
    }

    /** Returns host and port, without a password. */
    private static String host(URI endpoint) {
        String authority = endpoint.getRawAuthority();
        return authority.substring(authority.lastIndexOf('@') + 1);
    }

    private HttpCaller.Request toHttp(URI endpoint, Request request) {
        URI address = URI.create(endpoint.getScheme() + "://" + host(endpoint) + request.target());
        Map<String, String> headers = new LinkedHashMap<>();
        String authority = endpoint.getAuthority(); // also has the user info if the host has an underscore
        int at = authority.lastIndexOf('@');
        String user = credentials != null || at < 0 ? credentials : authority.substring(0, at);
        if (user != null) {
            headers.put("Authorization", "Basic " + Base64.getEncoder().encodeToString(user.getBytes(UTF_8)));
        }
        Bytes body = Bytes.EMPTY;
        if (request.method.equals("PUT") || request.method.equals("POST")) {
            headers.put("Content-Type", "application/x-www-form-urlencoded");
            body = Bytes.utf8(encode(request.form));
        }
        return new HttpCaller.Request(request.method, address, headers, body, request.limitMillis);
    }

    private static String encode(Map<String, Bytes> parameters) {
        StringJoiner text = new StringJoiner("&");
        parameters.forEach((name, value) -> text.add(name + "=" + escape(value, "")));
        return text.toString();
    }

    private static String escape(Bytes bytes, String kept) {
        StringBuilder text = new StringBuilder();
        for (byte each : bytes.toArray()) {
            char c = (char) (each & 0xff);
            if ((c < 128 && Character.isLetterOrDigit(c)) || "-._~".indexOf(c) >= 0 || kept.indexOf(c) >= 0) {
                text.append(c);
            } else {
                text.append('%').append(HEX.charAt(c >> 4)).append(HEX.charAt(c & 15));
            }
        }
        return text.toString();
    }
}
