/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.discovery;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.discovery.DiscoverySettings;
import dev.quorate.api.platform.DurationText;
import dev.quorate.api.url.MemberUrl;
import dev.quorate.connect.HttpCaller;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Registry that is a directory of the v2 API. Not thread-safe. */
final class V2Registry implements Registry {
    private static final String CONFIG = "_config";
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);

    private static final Duration WAIT_TIMEOUT = Duration.ofMinutes(1);

    private static final int NOT_FOUND = 404;
    private static final int SERVER_ERROR = 500;
    private static final int KEY_NOT_FOUND = 100;
    private static final int KEY_EXISTS = 105;

    private final HttpCaller client;
    private final String directory;
    private final Duration requestTimeout;
    private final Duration waitTimeout;
    private long index;

    private V2Registry(HttpCaller client, String directory, Duration requestTimeout, Duration waitTimeout) {
        this.requestTimeout = requestTimeout;
        this.waitTimeout = waitTimeout;
        this.client = client;
        this.directory = directory;
    }

    static V2Registry open(DiscoverySettings settings) {
        return open(settings, REQUEST_TIMEOUT, WAIT_TIMEOUT);
    }

    /** Opens a registry with time limits for a whole exchange: one for watches, and one for other requests. */
    static V2Registry open(DiscoverySettings settings, Duration requestTimeout, Duration waitTimeout) {
        ProxySelector proxies = null;
        if (!settings.proxy().isEmpty()) {
            MemberUrl proxy = MemberUrl.parse(
                    settings.proxy().startsWith("http") ? settings.proxy() : "http://" + settings.proxy());
            int port = proxy.port() < 0 ? 80 : proxy.port();
            proxies = ProxySelector.of(InetSocketAddress.createUnresolved(proxy.host(), port));
        }
        return new V2Registry(
                new HttpCaller(null, proxies), settings.url().replaceFirst("/+$", ""), requestTimeout, waitTimeout);
    }

    @Override
    public int size() throws IOException {
        return sizeOf(get("/" + CONFIG + "/size?quorum=true", requestTimeout));
    }

    static int sizeOf(Map<?, ?> answer) throws IOException {
        if (errorOf(answer) == KEY_NOT_FOUND) {
            throw new IOException("discovery: size key not found");
        }
        String size = String.valueOf(nodeOf(answer).get("value"));
        if (!size.matches("[1-9][0-9]{0,8}")) {
            throw new IOException("discovery: size key is bad");
        }
        return Integer.parseInt(size);
    }

    @Override
    public List<Entry> entries() throws IOException {
        return entriesOf(get("?quorum=true", requestTimeout));
    }

    static List<Entry> entriesOf(Map<?, ?> answer) throws IOException {
        List<Entry> entries = new ArrayList<>();
        if (nodeOf(answer).get("nodes") instanceof List<?> nodes) {
            for (Object node : nodes) {
                if (!(node instanceof Map<?, ?> fields)) {
                    throw new IOException("discovery: bad discovery endpoint");
                }
                String key = String.valueOf(fields.get("key"));
                String name = key.substring(key.lastIndexOf('/') + 1);
                if (!name.equals(CONFIG)) { // hidden in etcd, but other services may list it
                    entries.add(
                            new Entry(name, String.valueOf(fields.get("value")), numberOf(fields.get("createdIndex"))));
                }
            }
        }
        entries.sort(Comparator.comparingLong(Entry::createdIndex));
        return entries;
    }

    @Override
    public void register(String id, String value) throws IOException {
        String body = "value=" + URLEncoder.encode(value, StandardCharsets.UTF_8);
        Map<?, ?> answer = send(
                new HttpCaller.Request(
                        "PUT",
                        url("/" + id + "?prevExist=false"),
                        Map.of("Content-Type", "application/x-www-form-urlencoded"),
                        Bytes.utf8(body),
                        0),
                requestTimeout);
        if (errorOf(answer) == KEY_EXISTS) {
            throw new IOException("discovery: found duplicate id");
        }
        nodeOf(answer);
    }

    @Override
    public void awaitChange() throws IOException {
        Map<?, ?> answer;
        try {
            answer = get("?recursive=true&wait=true&waitIndex=" + (index + 1), waitTimeout);
        } catch (UnavailableException e) {
            if (e.getCause() instanceof TimeoutException) {
                return; // no member has registered
            }
            throw e;
        }
        if (!answer.isEmpty() && !answer.containsKey("node")) {
            throw new UnavailableException("the watch was refused: " + answer.get("message"));
        }
    }

    @Override
    public void close() {
        client.close();
    }

    private URI url(String rest) throws IOException {
        try {
            URI url = URI.create(directory + rest);
            if (!directory.matches("(?i)https?://[^/].*")) {
                throw new IOException("discovery: invalid URL");
            }
            return url;
        } catch (IllegalArgumentException e) {
            throw new IOException("discovery: invalid URL", e);
        }
    }

    private Map<?, ?> get(String rest, Duration timeout) throws IOException {
        return send(HttpCaller.Request.get(url(rest), 0), timeout);
    }

    /** Sends a request and reads its response in time. */
    private HttpCaller.Response exchange(HttpCaller.Request request, Duration timeout) throws IOException {
        Future<HttpCaller.Response> response = client.fetch(request, timeout);
        try {
            return response.get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while waiting for the discovery service");
        } catch (ExecutionException e) {
            throw e.getCause() instanceof TimeoutException late
                    ? new UnavailableException("no complete response within " + DurationText.format(timeout), late)
                    : new UnavailableException(Objects.requireNonNullElse(e.getCause(), e));
        } finally {
            response.cancel(true); // closes the connection of an unfinished exchange
        }
    }

    private Map<?, ?> send(HttpCaller.Request request, Duration timeout) throws IOException {
        HttpCaller.Response response = exchange(request, timeout);
        Map<?, ?> answer = answerOf(response);
        if ("quorum=true".equals(request.url().getQuery())) {
            String header = response.headers().getOrDefault("X-Etcd-Index", "");
            index = header.matches("[0-9]{1,18}") ? Long.parseLong(header) : 0;
        }
        return answer;
    }

    static Map<?, ?> answerOf(HttpCaller.Response response) throws IOException {
        if (response.status() >= SERVER_ERROR) {
            throw new UnavailableException("status " + response.status());
        }
        if (response.body().isEmpty()) { // a watch without an event
            return Map.of();
        }
        if (!(JsonTree.parse(response.body()) instanceof Map<?, ?> answer)) {
            throw new IOException("discovery: bad discovery endpoint"
                    + (response.status() == NOT_FOUND
                            ? " (its server needs --enable-v2)"
                            : " (it answers " + response.status() + ": "
                                    + response.body()
                                            .lines()
                                            .findFirst()
                                            .orElse("")
                                            .replaceAll("(?<=.{300}).+", "...") + ")"));
        }
        return answer;
    }

    private static long errorOf(Map<?, ?> answer) {
        return numberOf(answer.get("errorCode"));
    }

    private static long numberOf(@Nullable Object value) {
        return value instanceof Number number ? number.longValue() : 0;
    }

    private static Map<?, ?> nodeOf(Map<?, ?> answer) throws IOException {
        if (errorOf(answer) != 0) {
            throw new IOException("discovery: " + answer.get("message") + " (" + answer.get("cause") + ")");
        }
        if (!(answer.get("node") instanceof Map<?, ?> node)) {
            throw new IOException("discovery: bad discovery endpoint");
        }
        return node;
    }
}
