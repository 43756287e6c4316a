/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate.live;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import dev.quorate.api.bytes.Bytes;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Client of the v2 API. Uses the next endpoint after a failure. Thread-safe.
 *
 * <p>Each event needs a request of its own: a stream that begins in the past has only its first event. Source: etcd
 * v3.4.45, {@code etcdserver/api/v2store/watcher_hub.go}.
 */
final class V2Source {
    private static final JsonFactory JSON = new JsonFactoryBuilder()
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxStringLength(Integer.MAX_VALUE)
                    .maxNestingDepth(Integer.MAX_VALUE)
                    .build())
            .build();
    private static final int CONNECT_MILLIS = 5_000;
    private static final int READ_MILLIS = 60_000;
    private static final int EVENT_INDEX_CLEARED = 401;
    private static final int KEY_NOT_FOUND = 100;

    private final List<URI> endpoints;
    private volatile int current;

    V2Source(List<URI> endpoints) {
        this.endpoints = List.copyOf(endpoints);
    }

    /** Response with an error of the v2 API. */
    private static final class V2Exception extends IOException {
        private static final long serialVersionUID = 1L;

        private final int code;
        private final long index;

        V2Exception(int code, String message, long index) {
            super(message);
            this.code = code;
            this.index = index;
        }
    }

    /** No event has arrived for a while. */
    private static final class IdleException extends IOException {
        private static final long serialVersionUID = 1L;
    }

    private interface Reader<T> {
        T read(HttpURLConnection connection, JsonParser body) throws IOException;
    }

    /** Sends a request to each endpoint until one answers. */
    private <T> T get(String query, Reader<T> reader) throws IOException {
        IOException failure = new IOException("there is no endpoint");
        for (int i = 0; i < endpoints.size(); i++) {
            try {
                return get(endpoints.get(current), query, reader);
            } catch (V2Exception | IdleException e) {
                throw e;
            } catch (IOException e) {
                failure = new IOException(
                        "cannot read from " + endpoints.get(current).getAuthority() + ": " + e, e);
                current = (current + 1) % endpoints.size();
            }
        }
        throw failure;
    }

    private static <T> T get(URI endpoint, String query, Reader<T> reader) throws IOException {
        URI address = endpoint.resolve("/v2/keys/?" + query);
        HttpURLConnection connection = (HttpURLConnection) address.toURL().openConnection();
        connection.setConnectTimeout(CONNECT_MILLIS);
        connection.setReadTimeout(READ_MILLIS);
        String user = endpoint.getUserInfo();
        if (user != null) {
            String encoded = Base64.getEncoder().encodeToString(user.getBytes(StandardCharsets.UTF_8));
            connection.setRequestProperty("Authorization", "Basic " + encoded);
        }
        boolean failed = connection.getResponseCode() >= 300;
        try (InputStream in = failed ? connection.getErrorStream() : connection.getInputStream();
                JsonParser body = JSON.createParser(in == null ? InputStream.nullInputStream() : in)) {
            if (failed) {
                throw error(connection.getResponseCode(), body);
            }
            T result = reader.read(connection, body);
            while (body.nextToken() != null) {} // so that the connection can be used again
            return result;
        }
    }

    private static V2Exception error(int status, JsonParser body) throws IOException {
        int code = status;
        long index = 0;
        String message = "HTTP status " + status;
        while (body.nextToken() != null) {
            if (body.currentToken() == JsonToken.FIELD_NAME) {
                switch (body.currentName()) {
                    case "errorCode" -> code = body.nextIntValue(status);
                    case "index" -> index = body.nextLongValue(0);
                    case "message" -> message = String.valueOf(body.nextTextValue());
                    default -> {}
                }
            }
        }
        return new V2Exception(code, message, index);
    }

    private static long index(HttpURLConnection connection) throws IOException {
        long index = connection.getHeaderFieldLong("X-Etcd-Index", -1);
        if (index < 0) {
            throw new IOException("the server does not speak the v2 API (etcd needs --enable-v2)");
        }
        return index;
    }

    /** Returns the index of the last change. */
    long index() throws IOException {
        return get("quorum=true", (connection, body) -> index(connection));
    }

    /**
     * Reads all files that are not hidden.
     *
     * @return index at which the files had this content
     */
    long list(Consumer<LiveNode> files) throws IOException {
        try {
            return get("recursive=true&quorum=true", (connection, body) -> {
                while (body.nextToken() != null) {
                    if (body.currentToken() == JsonToken.FIELD_NAME
                            && body.currentName().equals("node")) {
                        body.nextToken();
                        nodes(body, files);
                    }
                }
                return index(connection);
            });
        } catch (V2Exception e) {
            if (e.code == KEY_NOT_FOUND) {
                return e.index; // nothing was ever stored
            }
            throw e;
        }
    }

    /**
     * Waits for the next change.
     *
     * @param from index of the first change to return
     * @return the change; null if there was none for a while
     */
    @Nullable
    LiveEvent next(long from) throws IOException {
        try {
            return get(
                            "wait=true&recursive=true&waitIndex=" + from,
                            (connection, body) -> Optional.ofNullable(event(body)))
                    .orElse(null);
        } catch (IdleException e) {
            return null;
        } catch (V2Exception e) {
            if (e.code == EVENT_INDEX_CLEARED) {
                return new LiveEvent("", new LiveNode(Bytes.EMPTY, null, e.index, 0));
            }
            throw e;
        }
    }

    private static @Nullable LiveEvent event(JsonParser body) throws IOException {
        String action = "";
        LiveNode[] found = new LiveNode[1];
        try {
            if (body.nextToken() != JsonToken.START_OBJECT) {
                return null; // the server has ended the request without an event
            }
        } catch (SocketTimeoutException e) {
            throw new IdleException();
        }
        while (body.nextToken() == JsonToken.FIELD_NAME) {
            String field = body.currentName();
            body.nextToken();
            switch (field) {
                case "action" -> action = body.getText();
                case "node" -> found[0] = single(body);
                default -> body.skipChildren();
            }
        }
        LiveNode node = found[0];
        if (node == null || action.isEmpty()) {
            throw new IOException("the server has sent an incomplete event");
        }
        return new LiveEvent(action, node);
    }

    private static LiveNode single(JsonParser body) throws IOException {
        Fields node = new Fields(0);
        while (body.nextToken() == JsonToken.FIELD_NAME) {
            node.read(body);
        }
        return node.toNode();
    }

    /** Fields of a node that were read so far. */
    private static final class Fields {
        private final long parentTtl;
        private String key = "";
        private @Nullable Bytes value;
        private long modifiedIndex;
        private long ttl;

        Fields(long parentTtl) {
            this.parentTtl = parentTtl;
        }

        /** Reads a field and its value. */
        void read(JsonParser body) throws IOException {
            String field = body.currentName();
            body.nextToken();
            switch (field) {
                case "key" -> key = body.getText();
                case "value" -> value = Bytes.utf8(body.getText());
                case "modifiedIndex" -> modifiedIndex = body.getLongValue();
                case "ttl" -> ttl = Math.max(1, body.getLongValue());
                default -> body.skipChildren();
            }
        }

        long effectiveTtl() {
            return ttl == 0 ? parentTtl : parentTtl == 0 ? ttl : Math.min(ttl, parentTtl);
        }

        LiveNode toNode() {
            return new LiveNode(Bytes.utf8(key), value, modifiedIndex, effectiveTtl());
        }
    }

    /** Reads a node and all nodes below it. The TTL of a directory stands before its content. */
    private static void nodes(JsonParser body, Consumer<LiveNode> files) throws IOException {
        Deque<Fields> open = new ArrayDeque<>();
        open.push(new Fields(0));
        while (!open.isEmpty()) {
            Fields node = open.element();
            JsonToken token = body.nextToken();
            if (token == JsonToken.FIELD_NAME) {
                if (body.currentName().equals("nodes")) {
                    body.nextToken(); // begins the array
                } else {
                    node.read(body);
                }
            } else if (token == JsonToken.START_OBJECT) {
                open.push(new Fields(node.effectiveTtl()));
            } else if (token == JsonToken.END_OBJECT) {
                open.pop();
                if (node.value != null) {
                    files.accept(node.toNode());
                }
            } else if (token != JsonToken.END_ARRAY) {
                throw new IOException("the server has sent a malformed listing");
            }
        }
    }
}
