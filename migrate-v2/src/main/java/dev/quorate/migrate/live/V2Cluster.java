/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate.live;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import dev.quorate.api.bytes.Bytes;
import java.io.IOException;
import java.io.InputStream;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * Listings and events of one cluster with the v2 API. Thread-safe.
 *
 * <p>Each event needs a request of its own: a stream that begins in the past has only its first event. Source: etcd
 * v3.4.45, {@code etcdserver/api/v2store/watcher_hub.go}.
 */
final class V2Cluster {
    private static final JsonFactory JSON = new JsonFactoryBuilder()
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxStringLength(Integer.MAX_VALUE)
                    .maxNestingDepth(Integer.MAX_VALUE)
                    .build())
            .build();
    private static final Duration SILENCE_MAX = Duration.ofMinutes(1);
    private static final String NO_V2_API = "the server does not speak the v2 API (it needs --enable-v2)";
    private static final int EVENT_INDEX_CLEARED = 401;
    private static final int KEY_NOT_FOUND = 100;
    private static final int STATUS_BYTES_MAX = 1024;

    private final V2Client client;
    private volatile @Nullable String cluster;

    V2Cluster(List<URI> endpoints, @Nullable SSLContext tls) {
        this.client = new V2Client(endpoints, null, tls);
    }

    /** Receives the nodes of a listing. */
    interface Listing {
        void file(LiveNode file);

        /** Called after the content of the directory. */
        void directory(LiveNode directory, boolean empty);
    }

    /** Returns the id of the cluster that has answered first. Answers of other clusters are failures. */
    String cluster() {
        String id = cluster;
        return id == null ? "" : id;
    }

    private void checkCluster(Map<String, String> headers) throws IOException {
        String id = headers.getOrDefault("X-Etcd-Cluster-Id", "");
        if (cluster == null) {
            cluster = id;
        } else if (!id.equals(cluster)) {
            throw new IOException("the server belongs to the cluster " + id + ", not to " + cluster);
        }
    }

    /** Returns false if the cluster says that authentication is disabled, or has no such feature. */
    boolean authEnabled() throws IOException {
        return client.send(V2Client.Request.authStatus().limit(SILENCE_MAX), (status, headers, in) -> {
            if (status >= 500) {
                throw new IOException("HTTP status " + status + " for /v2/auth/enable");
            }
            String body = Bytes.wrap(in.readNBytes(STATUS_BYTES_MAX)).toUtf8();
            return status != 404 && !(status == 200 && body.matches("(?s).*\"enabled\"\\s*:\\s*false.*"));
        });
    }

    private static V2Client.Request request() {
        return new V2Client.Request("GET", Bytes.EMPTY)
                .query("recursive", "true")
                .limit(SILENCE_MAX);
    }

    /**
     * Reads an error of the v2 API.
     *
     * @return the index in the error, if it has the expected code
     * @throws IOException if it is another error
     */
    private static long expect(int expected, int status, JsonParser body) throws IOException {
        int code = 0;
        long index = 0;
        String message = "HTTP status " + status;
        try {
            while (body.nextToken() != null) {
                if (body.currentToken() == JsonToken.FIELD_NAME) {
                    switch (body.currentName()) {
                        case "errorCode" -> code = body.nextIntValue(0);
                        case "index" -> index = body.nextLongValue(0);
                        case "message" -> message = String.valueOf(body.nextTextValue());
                        default -> {}
                    }
                }
            }
        } catch (JsonParseException e) {
            code = 0; // not an answer of the v2 API
        }
        if (code != expected) {
            throw new IOException(code == 0 && status == 404 ? NO_V2_API : message);
        }
        return index;
    }

    /**
     * Reads all nodes that are not hidden, with a linearizable read.
     *
     * @param listings creates the receiver, given the index of the listing; called again if an endpoint fails
     * @param progress receives the number of files read so far
     * @return the receiver of the complete listing
     */
    <T extends Listing> T list(LongConsumer progress, LongFunction<T> listings) throws IOException {
        return client.send(request().query("quorum", "true"), (status, headers, in) -> {
            try (JsonParser body = JSON.createParser(in)) {
                if (status != 200) {
                    long index = expect(KEY_NOT_FOUND, status, body); // nothing was ever stored
                    checkCluster(headers);
                    return listings.apply(index);
                }
                String index = headers.getOrDefault("X-Etcd-Index", "");
                if (!index.matches("[0-9]{1,18}")) {
                    throw new IOException(NO_V2_API);
                }
                checkCluster(headers);
                T listing = listings.apply(Long.parseLong(index));
                boolean complete = false;
                while (body.nextToken() != null) {
                    if (body.currentToken() == JsonToken.FIELD_NAME
                            && body.currentName().equals("node")) {
                        body.nextToken();
                        nodes(body, listing, progress);
                        complete = true;
                    }
                }
                if (!complete) { // it must not pass for an empty store
                    throw new IOException("the server has sent a malformed listing");
                }
                return listing;
            }
        });
    }

    /**
     * Waits for the next change.
     *
     * @param from index of the first change to return
     * @return the change; null if there was none for a while
     */
    @Nullable
    LiveEvent next(long from) throws IOException {
        V2Client.Request request = request().query("wait", "true").query("waitIndex", Long.toString(from));
        return client.send(request, (status, headers, in) -> readEvent(status, headers, in))
                .orElse(null);
    }

    private Optional<LiveEvent> readEvent(int status, Map<String, String> headers, InputStream in) throws IOException {
        try (JsonParser body = JSON.createParser(in)) {
            LiveEvent event = status == 200
                    ? event(body)
                    : new LiveEvent(
                            "",
                            new LiveNode(Bytes.EMPTY, null, expect(EVENT_INDEX_CLEARED, status, body), 0, Bytes.EMPTY));
            checkCluster(headers);
            while (body.nextToken() != null) {} // so that the connection can be used again
            return Optional.ofNullable(event);
        } catch (SocketTimeoutException e) {
            return Optional.empty();
        }
    }

    private static @Nullable LiveEvent event(JsonParser body) throws IOException {
        String action = "";
        LiveNode[] found = new LiveNode[1];
        if (body.nextToken() != JsonToken.START_OBJECT) {
            return null; // the server has ended the request without an event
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
        Fields node = new Fields(null);
        while (body.nextToken() == JsonToken.FIELD_NAME) {
            node.read(body);
        }
        return node.toNode();
    }

    /** Fields of a node that were read so far. */
    private static final class Fields {
        private final @Nullable Fields above; // the closest directory with a TTL
        private String key = "";
        private @Nullable Bytes value;
        private long modifiedIndex;
        private long ttl;
        private boolean hasChildren;

        Fields(@Nullable Fields above) {
            this.above = above;
        }

        /** Reads a field and its value. */
        void read(JsonParser body) throws IOException {
            String field = body.currentName();
            body.nextToken();
            switch (field) {
                case "key" -> key = body.getText();
                case "value" -> value = Bytes.utf8(body.getText());
                case "modifiedIndex" -> modifiedIndex = body.getLongValue();
                case "expiration" -> ttl = Math.max(1, ttl); // a node that is due has no field "ttl"
                case "ttl" -> ttl = Math.max(1, body.getLongValue());
                default -> body.skipChildren();
            }
        }

        LiveNode toNode() {
            Fields owner = ttl > 0 || above == null ? this : above;
            Bytes directory = owner.ttl > 0 && owner.value == null ? Bytes.utf8(owner.key + "/") : Bytes.EMPTY;
            return new LiveNode(Bytes.utf8(key), value, modifiedIndex, owner.ttl, directory);
        }
    }

    /** Reads a node and all nodes below it. The TTL of a directory stands before its content. */
    private static void nodes(JsonParser body, Listing listing, LongConsumer progress) throws IOException {
        long files = 0;
        Deque<Fields> open = new ArrayDeque<>();
        open.push(new Fields(null));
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
                node.hasChildren = true;
                open.push(new Fields(node.ttl > 0 ? node : node.above));
            } else if (token == JsonToken.END_OBJECT) {
                open.pop();
                if (node.value != null) {
                    listing.file(node.toNode());
                    progress.accept(++files);
                } else if (!open.isEmpty()) {
                    listing.directory(node.toNode(), !node.hasChildren);
                }
            } else if (token != JsonToken.END_ARRAY) {
                throw new IOException("the server has sent a malformed listing");
            }
        }
    }
}
