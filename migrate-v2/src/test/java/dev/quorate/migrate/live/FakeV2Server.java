/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate.live;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Answers the requests of a live copy like etcd. Can drop its event history. */
final class FakeV2Server implements AutoCloseable {
    private final HttpServer server;
    private final ExecutorService executor = Executors.newCachedThreadPool();
    private final Map<String, String> files = new TreeMap<>(); // JSON of each file, by path
    private final TreeMap<Long, String> events = new TreeMap<>();
    private long index = 10;
    private long cleared;
    private boolean open = true;

    FakeV2Server() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setExecutor(executor);
        server.createContext("/v2/keys/", this::answer);
        server.start();
    }

    URI address() {
        return URI.create("http://127.0.0.1:" + server.getAddress().getPort());
    }

    synchronized void set(String key, String value, String more) {
        index++;
        String node =
                "{\"key\":\"" + key + "\",\"value\":\"" + value + "\"" + more + ",\"modifiedIndex\":" + index + "}";
        files.put(key, node);
        add("{\"action\":\"set\",\"node\":" + node + "}");
    }

    synchronized void deleteDirectory(String path) {
        index++;
        files.keySet().removeIf(key -> key.startsWith(path + "/"));
        add("{\"action\":\"delete\",\"node\":{\"key\":\"" + path + "\",\"dir\":true,\"modifiedIndex\":" + index
                + "},\"prevNode\":{\"key\":\"" + path + "\",\"dir\":true}}");
    }

    private void add(String event) {
        events.put(index, event);
        notifyAll();
    }

    /**
     * Changes files, then drops all events before a client can see them, as if many later events had displaced them.
     */
    synchronized void forget(Runnable changes) {
        changes.run();
        cleared = index;
        events.clear();
        notifyAll();
    }

    private void answer(HttpExchange exchange) throws IOException {
        String query = exchange.getRequestURI().getQuery();
        int from = query.indexOf("waitIndex=");
        try (exchange) {
            if (from < 0) {
                send(exchange, 200, listing(query.contains("recursive=true")));
                return;
            }
            String event = next(Long.parseLong(query.substring(from + 10)));
            send(exchange, event.contains("errorCode") ? 400 : 200, event);
        }
    }

    private synchronized String listing(boolean recursive) {
        String nodes = recursive ? String.join(",", files.values()) : "";
        return "{\"action\":\"get\",\"node\":{\"dir\":true,\"nodes\":[" + nodes + "]}}";
    }

    private synchronized String next(long from) {
        while (open) {
            if (from <= cleared) {
                return "{\"errorCode\":401,\"message\":\"cleared\",\"index\":" + index + "}";
            }
            Map.Entry<Long, String> event = events.ceilingEntry(from);
            if (event != null) {
                return event.getValue();
            }
            try {
                wait();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return "";
            }
        }
        return "";
    }

    private synchronized void send(HttpExchange exchange, int status, String body) throws IOException {
        byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
        exchange.getResponseHeaders().add("X-Etcd-Index", Long.toString(index));
        exchange.sendResponseHeaders(status, bytes.length == 0 ? -1 : bytes.length);
        try (OutputStream out = exchange.getResponseBody()) {
            out.write(bytes);
        }
    }

    @Override
    public void close() {
        synchronized (this) {
            open = false;
            notifyAll();
        }
        server.stop(0);
        executor.shutdownNow();
    }
}
