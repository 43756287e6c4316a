/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.connect;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.text.FailureText;
import dev.quorate.security.PemTls;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * HTTP/1.1 client on {@link Sockets}. It follows redirects, and keeps one idle connection for the next {@code GET}.
 * Other requests get a new connection, because they must not be repeated. Thread-safe.
 *
 * <p>The JDK's {@code HttpClient} cannot replace it: that client has no timeout for a response body that falls silent,
 * and rejects host names with an underscore.
 */
@API(status = API.Status.INTERNAL)
public final class HttpCaller implements AutoCloseable {
    private static final int CONNECT_MILLIS = 5_000;
    private static final int END_OF_BODY_MILLIS = 100;
    private static final int REDIRECTS_MAX = 10;
    private static final int FETCHED_BYTES_MAX = 16 << 20;

    private final @Nullable Supplier<SSLContext> tls;
    private final @Nullable ProxySelector proxies;
    private final Resolver resolver;
    private final AtomicReference<@Nullable Connection> idle = new AtomicReference<>();

    /** Looks up the addresses of a name. */
    interface Resolver {
        InetAddress[] addressesOf(String host) throws IOException;
    }

    /**
     * A request.
     *
     * @param silenceMillis longest wait for a connection and for each part of the response; 0 suits a long poll
     */
    public record Request(String method, URI url, Map<String, String> headers, Bytes body, int silenceMillis) {
        /** Returns a {@code GET} without headers. */
        public static Request get(URI url, int silenceMillis) {
            return new Request("GET", url, Map.of(), Bytes.EMPTY, silenceMillis);
        }

        /** Omits what may contain a password. */
        @Override
        public String toString() {
            return method + " " + url.getRawPath();
        }
    }

    /** A whole response, with any status. Names of headers are compared without regard to case. */
    public record Response(int status, Map<String, String> headers, String body) {}

    /** Reads a response while it arrives. */
    public interface Reader<T> {
        /** Called once, with the first value of each header. */
        T read(int status, Map<String, String> headers, InputStream body) throws IOException;
    }

    /** No connection was established, so the request has had no effect. The cause is the reason. */
    public static final class NotConnectedException extends IOException {
        private static final long serialVersionUID = 1L;

        private NotConnectedException(IOException cause) {
            super(FailureText.of(cause), cause);
        }
    }

    /** @param plain the socket below TLS, whose closing does not wait for a blocked reader or writer */
    private record Connection(Origin origin, boolean viaProxy, Socket plain, Socket socket, InputStream in) {}

    /**
     * Creates a client. Opens no connection.
     *
     * @param tls contexts of {@link PemTls}; if null, one with the trust store and the key store of the JVM
     * @param proxies selects an HTTP proxy; if null, the default of the JVM does
     */
    public HttpCaller(@Nullable Supplier<SSLContext> tls, @Nullable ProxySelector proxies) {
        this(tls, proxies, InetAddress::getAllByName);
    }

    HttpCaller(@Nullable Supplier<SSLContext> tls, @Nullable ProxySelector proxies, Resolver resolver) {
        this.tls = tls;
        this.proxies = proxies == null ? ProxySelector.getDefault() : proxies;
        this.resolver = resolver;
    }

    /** Sends a request, and blocks until the reader has returned. */
    public <T> T send(Request request, Reader<T> reader) throws IOException {
        return send(request, reader, socket -> {});
    }

    /**
     * Sends a request on a thread of its own.
     *
     * @param limit time for the whole exchange
     * @return the response. Fails with {@link IOException} or {@link java.util.concurrent.TimeoutException}. A timeout
     *     or a cancellation closes the connection
     */
    public CompletableFuture<Response> fetch(Request request, Duration limit) {
        CompletableFuture<Response> result = new CompletableFuture<>();
        Consumer<Socket> closeOnFailure = socket -> {
            var _ = result.whenComplete((response, failure) -> {
                if (failure != null) {
                    close(socket);
                }
            });
        };
        Runnable exchange = () -> {
            try {
                result.complete(send(request, HttpCaller::whole, closeOnFailure));
            } catch (IOException | RuntimeException e) {
                result.completeExceptionally(e);
            }
        };
        Thread thread = new Thread(exchange, "http-request");
        thread.setDaemon(true);
        thread.start();
        return result.orTimeout(limit.toNanos(), TimeUnit.NANOSECONDS);
    }

    /** Sends a {@code GET} on a connection of the caller, without a time limit. Follows no redirect. */
    public static Response get(Socket socket, URI url, Map<String, String> headers) throws IOException {
        InputStream in = new BufferedInputStream(socket.getInputStream());
        write(
                new Connection(Origin.of(url), false, socket, socket, in),
                new Request("GET", url, headers, Bytes.EMPTY, 0));
        ResponseStream response = new ResponseStream(in);
        return whole(response.status, response.headers, response);
    }

    private static Response whole(int status, Map<String, String> headers, InputStream body) throws IOException {
        byte[] bytes = body.readNBytes(FETCHED_BYTES_MAX + 1);
        if (bytes.length > FETCHED_BYTES_MAX) {
            throw new IOException("the response has more than " + FETCHED_BYTES_MAX + " bytes");
        }
        return new Response(status, headers, new String(bytes, UTF_8));
    }

    private <T> T send(Request first, Reader<T> reader, Consumer<Socket> used) throws IOException {
        Request request = first;
        for (int redirects = 0; redirects <= REDIRECTS_MAX; redirects++) {
            Connection connection = request.method.equals("GET") ? reuse(request, used) : null;
            boolean sent = connection != null;
            if (connection == null) {
                connection = connect(request, used);
            }
            boolean kept = false;
            try {
                if (!sent) {
                    write(connection, request);
                }
                ResponseStream response = new ResponseStream(connection.in);
                Request next = redirect(request, response);
                if (next == null) {
                    T result = reader.read(response.status, response.headers, response);
                    kept = keep(connection, response);
                    return result;
                }
                request = next;
            } finally {
                if (!kept) {
                    close(connection.plain);
                }
            }
        }
        throw new IOException("stopped after " + REDIRECTS_MAX + " redirects");
    }

    /** Sends a request on the idle connection. Returns null if there is none, or if the server has closed it. */
    private @Nullable Connection reuse(Request request, Consumer<Socket> used) throws IOException {
        Connection connection = idle.getAndSet(null);
        if (connection == null) {
            return null;
        }
        try {
            if (connection.origin.equals(Origin.of(request.url)) && connection.in.available() == 0) {
                used.accept(connection.plain);
                write(connection, request);
                connection.in.mark(1);
                if (connection.in.read() >= 0) {
                    connection.in.reset();
                    return connection;
                }
            }
        } catch (IOException e) {
            if (e instanceof SocketTimeoutException) {
                close(connection.plain);
                throw e;
            }
        }
        close(connection.plain);
        return null;
    }

    private boolean keep(Connection connection, ResponseStream response) {
        try {
            connection.socket.setSoTimeout(END_OF_BODY_MILLIS);
            return response.finish() && idle.compareAndSet(null, connection);
        } catch (IOException e) {
            return false; // the reader has all that it needs
        }
    }

    /** Returns the request that follows a redirect; null for other responses, and for a change from TLS to none. */
    private static @Nullable Request redirect(Request request, ResponseStream response) throws IOException {
        String location = response.headers.get("Location");
        Set<Integer> followed = request.method.equals("GET") ? Set.of(301, 302, 303, 307, 308) : Set.of(307, 308);
        if (location == null || !followed.contains(response.status)) {
            return null;
        }
        URI url;
        try {
            url = request.url.resolve(location);
        } catch (IllegalArgumentException e) {
            throw new IOException("the response redirects to a malformed URL", e);
        }
        Origin from = Origin.of(request.url);
        Origin to = Origin.of(url);
        Map<String, String> headers = new HashMap<>(request.headers);
        if (!from.equals(to)) {
            headers.remove("Authorization");
        }
        return from.secure() && !to.secure()
                ? null
                : new Request(request.method, url, headers, request.body, request.silenceMillis);
    }

    private Connection connect(Request request, Consumer<Socket> used) throws NotConnectedException {
        int millis = request.silenceMillis == 0 ? CONNECT_MILLIS : Math.min(CONNECT_MILLIS, request.silenceMillis);
        Socket plain = null;
        try {
            Origin origin = Origin.of(request.url);
            InetSocketAddress proxy = proxyOf(request.url);
            plain = proxy == null
                    ? Sockets.dial(resolver.addressesOf(origin.host()), origin.port(), millis)
                    : Sockets.dial(resolver.addressesOf(proxy.getHostString()), proxy.getPort(), millis);
            used.accept(plain);
            plain.setSoTimeout(request.silenceMillis == 0 ? CONNECT_MILLIS : request.silenceMillis);
            Socket socket = plain;
            if (origin.secure()) {
                if (proxy != null) {
                    tunnel(plain, origin.hostAndPort());
                }
                SSLContext context = tls == null ? PemTls.ofPlatform().newContext() : tls.get();
                socket = Sockets.secure(plain, context, origin.host(), origin.port(), "http/1.1");
            }
            boolean viaProxy = proxy != null && !origin.secure();
            return new Connection(origin, viaProxy, plain, socket, new BufferedInputStream(socket.getInputStream()));
        } catch (IOException e) {
            close(plain);
            throw new NotConnectedException(e);
        }
    }

    private @Nullable InetSocketAddress proxyOf(URI url) {
        if (proxies == null) {
            return null;
        }
        Proxy proxy = proxies.select(url).get(0);
        return proxy.type() == Proxy.Type.HTTP ? (InetSocketAddress) proxy.address() : null;
    }

    private static void tunnel(Socket proxy, String target) throws IOException {
        proxy.getOutputStream()
                .write(("CONNECT " + target + " HTTP/1.1\r\nHost: " + target + "\r\n\r\n").getBytes(UTF_8));
        int status = new ResponseStream(proxy.getInputStream()).status;
        if (status / 100 != 2) {
            throw new IOException("the proxy refused a connection to " + target + " with status " + status);
        }
    }

    private static void write(Connection connection, Request request) throws IOException {
        URI url = URI.create(request.url.toASCIIString());
        String authority = connection.origin.authority();
        StringBuilder head = new StringBuilder(request.method + " ")
                .append(connection.viaProxy ? "http://" + authority : "")
                .append(url.getRawPath().isEmpty() ? "/" : url.getRawPath())
                .append(url.getRawQuery() == null ? "" : "?" + url.getRawQuery())
                .append(" HTTP/1.1\r\nHost: " + authority + "\r\nUser-Agent: quorate\r\n");
        request.headers.forEach((name, value) -> head.append(name + ": " + value + "\r\n"));
        if (!request.method.equals("GET")) {
            head.append("Content-Length: " + request.body.length() + "\r\n");
        }
        connection.socket.setSoTimeout(request.silenceMillis);
        connection.socket.getOutputStream().write((head + "\r\n").getBytes(UTF_8));
        connection.socket.getOutputStream().write(request.body.toArray());
    }

    /** Closes the idle connection. */
    @Override
    public void close() {
        Connection connection = idle.getAndSet(null);
        close(connection == null ? null : connection.plain);
    }

    public static void close(@Nullable Socket socket) {
        try {
            if (socket != null) {
                socket.close();
            }
        } catch (IOException ignored) {
            // the socket is released anyway
        }
    }
}
