/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.migration;

import static java.util.Objects.requireNonNull;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.quorate.tests.migration.V2Tree.Change;
import dev.quorate.tests.migration.V2Tree.Node;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Serves listings and events like etcd 3.4. Listings omit hidden nodes; a watcher receives the event of a hidden node
 * only from the history. A read without {@code quorum} is stale.
 */
public final class MockSource implements Source, AutoCloseable {
    private final String cluster;
    private final V2Tree tree = new V2Tree(3);
    private final TreeMap<Long, String> history = new TreeMap<>();
    private final ExecutorService threads = Executors.newCachedThreadPool(task -> new Thread(task, "v2-mock"));
    private final HttpServer server;
    private long cleared;
    private boolean lagging;
    private boolean cutsListings;

    /** Starts a source on a free port, with a cluster id in hexadecimal. */
    public MockSource(String cluster) {
        this.cluster = cluster;
        System.setProperty("sun.net.httpserver.nodelay", "true");
        try {
            server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        server.setExecutor(threads);
        server.createContext("/v2/keys/", this::answer);
        server.start();
    }

    @Override
    public String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    @Override
    public V2Tree tree() {
        return tree;
    }

    @Override
    public synchronized boolean write(Change change) {
        Node old = tree.nodes.get(change.path());
        if (!tree.apply(change)) {
            return false;
        }
        Node now = tree.nodes.get(change.path());
        String node = now != null
                ? fields(change.path(), now)
                : "\"key\":" + quote(change.path()) + (requireNonNull(old).value() == null ? ",\"dir\":true" : "")
                        + ",\"modifiedIndex\":" + tree.index;
        String before = old == null ? "" : ",\"prevNode\":{" + fields(change.path(), old) + "}";
        if (!change.action().equals("refresh")) {
            history.put(tree.index, "{\"action\":\"" + change.action() + "\",\"node\":{" + node + "}" + before + "}");
        }
        notifyAll();
        return true;
    }

    @Override
    public synchronized void lag(Runnable writes, boolean clearHistory) {
        writes.run();
        if (clearHistory) {
            history.clear();
            cleared = tree.index;
        }
    }

    /** Sends no more events. */
    synchronized void stall() {
        lagging = true;
    }

    /** Ends each listing in the middle, like a member that fails. */
    synchronized void cutListings() {
        cutsListings = true;
    }

    private static String quote(String text) {
        return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n") + '"';
    }

    private static String fields(String path, Node node) {
        return "\"key\":" + quote(path) + (node.value() == null ? ",\"dir\":true" : ",\"value\":" + quote(node.value()))
                + (node.ttl() == 0 ? "" : ",\"expiration\":\"2100-01-01T00:00:00Z\",\"ttl\":" + node.ttl())
                + ",\"modifiedIndex\":" + node.modified();
    }

    private String children(String directory) {
        StringJoiner nodes = new StringJoiner(",", ",\"nodes\":[", "]").setEmptyValue("");
        tree.below(directory).forEach((path, node) -> {
            if (V2Tree.parent(path).equals(directory) && !path.contains("/_")) {
                nodes.add("{" + fields(path, node) + children(path) + "}");
            }
        });
        return nodes.toString();
    }

    private synchronized void answer(HttpExchange exchange) throws IOException {
        try (exchange) {
            String query = exchange.getRequestURI().getQuery();
            String body;
            if (query.contains("wait=true")) {
                body = next(Long.parseLong(query.replaceFirst(".*waitIndex=([0-9]+).*", "$1")));
            } else {
                body = "{\"action\":\"get\",\"node\":{\"dir\":true"
                        + (query.contains("quorum=true") ? children("") : "") + "}}";
                body = cutsListings ? body.substring(0, body.length() / 2) : body;
            }
            byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
            exchange.getResponseHeaders().add("X-Etcd-Cluster-Id", cluster);
            exchange.getResponseHeaders().add("X-Etcd-Index", Long.toString(tree.index));
            exchange.sendResponseHeaders(body.startsWith("{\"errorCode") ? 400 : 200, bytes.length);
            exchange.getResponseBody().write(bytes);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt(); // the server is closed
        }
    }

    private String next(long from) throws InterruptedException {
        long registered = tree.index;
        while (true) {
            if (!lagging && from <= cleared) {
                return "{\"errorCode\":401,\"message\":\"cleared\",\"index\":" + tree.index + "}";
            }
            for (Map.Entry<Long, String> event : history.tailMap(from).entrySet()) {
                if (!lagging
                        && (event.getKey() <= registered || !event.getValue().contains("/_"))) {
                    return event.getValue();
                }
            }
            wait();
        }
    }

    @Override
    public void close() {
        threads.shutdownNow();
        server.stop(0);
    }
}
