/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.tests.client.Results.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Hold;
import dev.quorate.HoldLostException;
import dev.quorate.NamedLocks;
import dev.quorate.Quorate;
import dev.quorate.QuorateException;
import dev.quorate.Registration;
import dev.quorate.Subscription;
import dev.quorate.Txn;
import dev.quorate.View;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.server.embed.EmbeddedMember;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Lock;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import javax.management.JMException;
import javax.management.ObjectName;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Repeats each call and recipe of the library, v2 writes, abandoned streams and membership changes, and checks that
 * nothing grows with their number. It measures threads, leases, streams, watchers, memory pools, metric series, and the
 * retained heap of each class. Caches and pending cleanups make any of them grow for some time, so only growth in every
 * batch of calls counts as a leak.
 */
@Tag("slow")
@Isolated
@Timeout(300)
class LevelsOffTest {
    private static final int ROUNDS = 40;
    private static final int BATCHES_MAX = 20;
    private static final int SMALLEST_OBJECT_BYTES = 16;
    private static final int REQUEST_BYTES_MAX = 4096;
    private static final Duration LONG = Duration.ofMinutes(10); // no leak may pass because it expires
    private static final Pattern CLASS_BYTES = Pattern.compile("\\d+: +\\d+ +(\\d+) +(\\S+)");
    private static final Pattern POOL = Pattern.compile("quorate_memory_used_bytes\\{\\S+");

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final EmbeddedMember member = EmbeddedMember.inMemory()
            .settings(Map.of(
                    "snapshot-count",
                    "10",
                    "snapshot-catchup-entries",
                    "10",
                    "enable-v2",
                    "true",
                    "max-request-bytes",
                    String.valueOf(REQUEST_BYTES_MAX)))
            .listenPeerUrls(List.of("http://127.0.0.1:0"))
            .listen("http://127.0.0.1:0")
            .start();
    private final URI url = URI.create(member.clientUrls().get(0));
    private int names;

    private interface Round {
        void run(String newName) throws Exception;
    }

    @AfterEach
    void stop() {
        member.close();
    }

    @ParameterizedTest(name = "remote: {0}")
    @ValueSource(booleans = {false, true})
    void nothingGrowsWithTheNumberOfCalls(boolean remote) throws Exception {
        try (Quorate store = (remote ? Quorate.builder(member.clientUrls().get(0)) : Quorate.builder(member.services()))
                        .ttl(LONG)
                        .timeLimit(LONG)
                        .open();
                View view = store.follow("", update -> {});
                Registration registration = store.registration("registered", "")) {
            NamedLocks named = new NamedLocks(store, "named/");
            store.watch("", changes -> {});
            store.followLeader("one", leader -> {});
            levelsOff("one lock", name -> store.lock("one").close());
            levelsOff("keys", name -> {
                useKeys(store, name);
                writeOnce(store, "receipts/" + name);
                registration.set(name);
                view.await(store.put("key", name, LONG));
            });
            levelsOff("subscriptions", name -> subscribe(store, name));
            levelsOff("locks and elections", name -> contend(store, named.get(name), name));
            levelsOff("rejections", name -> beRejected(store, name + "x".repeat(REQUEST_BYTES_MAX)));
        }
    }

    @Test
    void nothingGrowsWithV2Writes() throws Exception {
        String ttl = "ttl=" + LONG.toSeconds();
        levelsOff("v2 writes", name -> {
            String path = "/v2/keys/" + name + "?";
            for (String write : List.of("value=a&", "value=b&", "refresh=true&", "prevValue=b&value=c&")) {
                send("PUT", path + write + ttl);
            }
            send("DELETE", path);
        });
    }

    @Test
    void nothingGrowsWithAbandonedGatewayStreams() throws Exception {
        String election = "{\"name\":\"" + "A".repeat(REQUEST_BYTES_MAX) + "\"}"; // outweighs the calls in flight
        levelsOff("abandoned streams", name -> {
            abandonWhenStarted("Observe", "/v3/election/observe", election);
            abandonWhenStarted("Watch", "/v3/watch", "{");
            abandonWhenStarted("LeaseKeepAlive", "/v3/lease/keepalive", "{");
            // These answer at once, so the disconnection races with the first response.
            post("/v3/kv/rangestream", "{\"key\":\"YQ==\"}").close();
            post("/v3/maintenance/snapshot", "{}").close();
        });
    }

    @Test
    void removedMembersLeaveNoMetrics() throws Exception {
        // Removed IDs are kept forever, on the heap and in the store. Vert.x keeps each address for five minutes.
        Predicate<String> mayGrow = resource -> resource.contains("share=\"keys\"")
                || (resource.matches(".*[.\\[].*") && !resource.matches(".*[mM]etrics.*"));
        Set<Integer> ports = new HashSet<>();
        levelsOff("removed learners", mayGrow, name -> {
            try (Socket refusing = new Socket()) {
                refusing.bind(new InetSocketAddress(url.getHost(), 0));
                if (ports.add(refusing.getLocalPort())) { // within a second, the same URL would get the same ID
                    addAndRemoveLearner("http://" + url.getHost() + ":" + refusing.getLocalPort());
                }
            }
        });
    }

    private void addAndRemoveLearner(String peerUrl) {
        long id =
                get(member.cluster().memberAdd(List.of(peerUrl), true)).member().id();
        Conditions.await("the learner's series", () -> scrape().contains("From=\"" + Long.toHexString(id)));
        get(member.cluster().memberRemove(id));
    }

    private void abandonWhenStarted(String method, String path, String body) throws Exception {
        String started = "grpc_server_started_total{grpc_method=\"" + method + '"';
        long before = valueOf(started, scrape());
        Socket client = post(path, body);
        try (client) {
            Conditions.await("the start of " + method, () -> valueOf(started, scrape()) > before);
        }
    }

    /** Sends the beginning of a request, whose body never ends. */
    private Socket post(String path, String body) throws IOException {
        Socket client = new Socket(url.getHost(), url.getPort());
        String request = "POST " + path + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: " + (body.length() + 1)
                + "\r\n\r\n" + body;
        client.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
        return client;
    }

    private String send(String method, String path) throws IOException, InterruptedException {
        HttpResponse<String> response = http.send(
                HttpRequest.newBuilder(url.resolve(path))
                        .method(method, HttpRequest.BodyPublishers.noBody())
                        .build(),
                HttpResponse.BodyHandlers.ofString());
        assertThat(response.statusCode()).as(response::body).isBetween(200, 201);
        return response.body();
    }

    private String scrape() throws IOException, InterruptedException {
        return send("GET", "/metrics");
    }

    /** Returns the value of the first series that begins with a text. */
    private static long valueOf(String series, String metrics) {
        String line = metrics.lines()
                .filter(each -> each.startsWith(series))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no " + series));
        return (long) Double.parseDouble(line.substring(line.lastIndexOf(' ')));
    }

    private static void useKeys(Quorate store, String key) {
        store.put(key, "a");
        assertThat(store.get(key)).isPresent();
        assertThat(store.list(key)).hasSize(1);
        store.compareAndSet(key, "a", "b");
        store.compareAndSet(key, "a", "c", LONG);
        store.update(key, now -> "d");
        store.txn().when(Txn.exists(key)).then(Txn.put(key + "/", "e")).commit();
        get(store.services().kv().range(Txn.get(key)));
        store.put(key, "f", LONG);
        store.delete(key);
        store.deletePrefix(key);
    }

    private void writeOnce(Quorate store, String receipt) {
        store.txn().then(Txn.put("once", "a")).commitOnce(receipt, LONG);
        store.update("once", receipt + "/update", LONG, now -> "b");
        // The revocations stand for the expiry of the receipts.
        get(member.kv().range(Txn.list(receipt)))
                .kvs()
                .forEach(key -> get(member.leases().revoke(key.lease())));
    }

    private static void subscribe(Quorate store, String name) throws InterruptedException {
        store.watch(name, changes -> {}).close();
        store.view(name).close();
        store.followLeader(name, leader -> {}).close();
        store.register(name, "").close();
        try (Quorate part = store.namespace(name + "/")) {
            part.follow("", update -> {});
            part.lock("left-open");
        }
    }

    private void contend(Quorate store, Lock named, String name) throws InterruptedException {
        named.lock();
        try {
            assertThat(store.holder("named/" + name)).isPresent();
        } finally {
            named.unlock();
        }
        Hold other = member.client().lock(name);
        assertThat(store.tryLock(name, Duration.ZERO)).isEmpty();
        assertThat(store.tryLock(name, Duration.ofMillis(1))).isEmpty();
        CompletableFuture<Boolean> led = new CompletableFuture<>();
        Subscription candidate =
                store.lead(name, "", term -> led.complete(store.leader(name).isPresent()));
        other.close();
        assertThat(get(led)).isTrue();
        candidate.close();
        Hold lost = store.lock(name).expireAfter(LONG);
        store.deletePrefix(name);
        assertThatThrownBy(lost::close).isInstanceOf(HoldLostException.class);
    }

    private static void beRejected(Quorate store, String tooLong) {
        assertThatThrownBy(() -> store.lock(tooLong)).isInstanceOf(QuorateException.class);
        assertThatThrownBy(() -> store.register(tooLong, "")).isInstanceOf(QuorateException.class);
        assertThatThrownBy(() -> store.put(tooLong, "", LONG)).isInstanceOf(QuorateException.class);
    }

    private void levelsOff(String calls, Round round) throws Exception {
        levelsOff(calls, resource -> false, round);
    }

    private void levelsOff(String calls, Predicate<String> mayGrow, Round round) throws Exception {
        Map<String, Long> growing = measureAfterBatch(round);
        growing.keySet().removeIf(mayGrow);
        for (int batch = 0; batch < BATCHES_MAX && !growing.isEmpty(); batch++) {
            Map<String, Long> now = measureAfterBatch(round);
            growing.entrySet().removeIf(was -> now.getOrDefault(was.getKey(), 0L) - was.getValue() < ROUNDS / 2);
            growing.replaceAll(now::getOrDefault);
        }
        assertThat(growing)
                .as("resources that grow with each batch of %s", calls)
                .isEmpty();
    }

    /** Returns the use of each resource. The unit of the heap is the size of the smallest object. */
    private Map<String, Long> measureAfterBatch(Round round) throws Exception {
        for (int i = 0; i < ROUNDS; i++) {
            round.run("name-" + names++);
        }
        get(member.kv().compact(new CompactionRequest(member.client().put("compacted", ""), true)));
        Map<String, Long> used = new HashMap<>();
        CLASS_BYTES
                .matcher(liveObjects())
                .results()
                .forEach(row ->
                        used.merge(row.group(2), Long.parseLong(row.group(1)) / SMALLEST_OBJECT_BYTES, Long::sum));
        assertThat(used).containsKey(CompletableFuture.class.getName());
        used.put("threads", (long) ManagementFactory.getThreadMXBean().getThreadCount());
        used.put("leases", (long) get(member.leases().leases()).ids().size());
        String metrics = scrape();
        used.put("streams", valueOf("etcd_debugging_mvcc_watch_stream_total", metrics));
        used.put("watchers", valueOf("etcd_debugging_mvcc_watcher_total", metrics));
        used.put("series", metrics.lines().filter(line -> !line.startsWith("#")).count());
        POOL.matcher(metrics).results().forEach(pool -> used.put(pool.group(), valueOf(pool.group(), metrics)));
        assertThat(used).containsKey("quorate_memory_used_bytes{share=\"requests\"}");
        return used;
    }

    /** Returns the class histogram after a full collection. */
    private static String liveObjects() throws JMException {
        return (String) ManagementFactory.getPlatformMBeanServer()
                .invoke(
                        new ObjectName("com.sun.management:type=DiagnosticCommand"),
                        "gcClassHistogram",
                        new Object[] {new String[0]},
                        new String[] {String[].class.getName()});
    }
}
