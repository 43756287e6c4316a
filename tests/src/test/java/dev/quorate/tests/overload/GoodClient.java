/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.overload;

import dev.quorate.api.waiting.Conditions;
import dev.quorate.wire.etcdserverpb.LeaseGrantRequest;
import dev.quorate.wire.etcdserverpb.LeaseGrantResponse;
import dev.quorate.wire.etcdserverpb.LeaseKeepAliveRequest;
import dev.quorate.wire.etcdserverpb.LeaseKeepAliveResponse;
import dev.quorate.wire.etcdserverpb.RangeRequest;
import dev.quorate.wire.etcdserverpb.RangeResponse;
import dev.quorate.wire.etcdserverpb.WatchResponse;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/** Well-behaved client: small requests at a low rate, a watch of its own key, and a lease. It never retries. */
final class GoodClient implements AutoCloseable {
    private static final String KEY = "good";
    private static final String LEASED_KEY = "leased";
    private static final int LEASE_TTL_SECONDS = 15;

    private final Calls calls;
    private final int port;
    private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(8, task -> {
        Thread thread = new Thread(task, "good-client");
        thread.setDaemon(true);
        return thread;
    });
    private final List<String> probes = new ArrayList<>();
    private final Map<String, Integer> faults = new ConcurrentSkipListMap<>();
    final Latencies overall = new Latencies();

    /** Revisions of acknowledged puts. The watch must deliver them all. */
    private final Set<Long> acknowledged = ConcurrentHashMap.newKeySet();

    private final Set<Long> delivered = ConcurrentHashMap.newKeySet();
    private final AtomicLong renewals = new AtomicLong();
    private volatile long acknowledgedRevision;
    private volatile long deliveredRevision;
    private long deliveredVersion;
    private volatile boolean streamEnded;
    private volatile Period period = new Period("start");

    /** Odd while the disk is stalled or its backlog is written. */
    private volatile int stallChanges;

    /** Requests that begin during one load. */
    static final class Period {
        final String name;
        final Latencies latencies = new Latencies();

        /** Requests that need the disk and have met a stall. */
        final Latencies stalled = new Latencies();

        final AtomicLong stalledFailures = new AtomicLong();
        private final Set<String> finishedProbes = ConcurrentHashMap.newKeySet();

        Period(String name) {
            this.name = name;
        }
    }

    private interface Probe {
        void run() throws IOException;
    }

    GoodClient(Server server) {
        port = server.port();
        calls = new Calls(port);
        keepLease();
        put();
        calls.open(
                "Watch/Watch",
                Load.watchOf(KEY, acknowledgedRevision),
                WatchResponse.getDefaultInstance(),
                stream("watch", this::onEvents));
        RangeRequest local = Load.get(KEY).toBuilder().setSerializable(true).build();
        String json = "{\"key\":\"" + Load.base64(KEY) + "\",\"serializable\":true}";
        every(50, "put", true, this::put);
        every(50, "get", true, () -> get(calls, Load.get(KEY)));
        every(50, "serializable get", false, () -> get(calls, local));
        every(250, "get on a new connection", false, () -> {
            try (Calls fresh = new Calls(port)) {
                get(fresh, local);
            }
        });
        every(250, "gateway get", false, () -> require(Calls.http(port, "POST /v3/kv/range", json), "\"kvs\""));
        String put = "{\"key\":\"aw==\",\"value\":\"dg==\"}";
        every(250, "gateway put", true, () -> require(Calls.http(port, "POST /v3/kv/put", put), "\"revision\""));
        if (server.isQuorate()) {
            every(250, "v2 put", true, () -> require(Calls.http(port, "PUT /v2/keys/v2", "value=v"), "\"set\""));
        }
    }

    private void keepLease() {
        LeaseGrantRequest grant =
                LeaseGrantRequest.newBuilder().setTTL(LEASE_TTL_SECONDS).build();
        long lease = calls.call("Lease/LeaseGrant", grant, LeaseGrantResponse.getDefaultInstance())
                .getID();
        calls.put(Load.put(LEASED_KEY, 1, lease));
        LeaseKeepAliveRequest renewal =
                LeaseKeepAliveRequest.newBuilder().setID(lease).build();
        StreamObserver<LeaseKeepAliveRequest> requests = calls.open(
                "Lease/LeaseKeepAlive", renewal, LeaseKeepAliveResponse.getDefaultInstance(), stream("lease", reply -> {
                    renewals.incrementAndGet();
                    if (reply.getTTL() <= 0) {
                        fault("the lease has expired");
                    }
                }));
        var _ = threads.scheduleWithFixedDelay(() -> requests.onNext(renewal), 1, 1, TimeUnit.SECONDS);
    }

    private void put() {
        long revision = calls.put(Load.put(KEY, 16, 0)).getHeader().getRevision();
        acknowledged.add(revision);
        acknowledgedRevision = revision;
    }

    private void get(Calls connection, RangeRequest request) {
        long written = acknowledgedRevision;
        RangeResponse response = connection.get(request);
        if (response.getKvsCount() != 1 || response.getKvs(0).getModRevision() < written) {
            fault("a get has missed an acknowledged put");
        }
    }

    private static void require(String response, String part) throws IOException {
        if (!response.contains(part)) {
            throw new IOException("unexpected response " + response);
        }
    }

    private void onEvents(WatchResponse response) {
        if (response.getCanceled()) {
            streamEnded = true;
            fault("the watch was canceled: " + response.getCancelReason());
        }
        response.getEventsList().forEach(event -> {
            if (event.getKv().getVersion() != deliveredVersion + 1) {
                fault("the watch has skipped or repeated an event");
            }
            deliveredVersion = event.getKv().getVersion();
            delivered.add(event.getKv().getModRevision());
            deliveredRevision = event.getKv().getModRevision();
        });
    }

    private <A> StreamObserver<A> stream(String name, Consumer<A> listener) {
        return new StreamObserver<>() {
            @Override
            public void onNext(A response) {
                listener.accept(response);
            }

            @Override
            public void onError(Throwable cause) {
                streamEnded = true;
                fault("the " + name + " stream has ended: " + cause);
            }

            @Override
            public void onCompleted() {
                onError(new IOException("completed"));
            }
        };
    }

    private void every(int millis, String name, boolean needsDisk, Probe probe) {
        probes.add(name);
        var _ = threads.scheduleWithFixedDelay(() -> measure(name, needsDisk, probe), 0, millis, TimeUnit.MILLISECONDS);
    }

    private void measure(String name, boolean needsDisk, Probe probe) {
        Period current = period;
        int changes = stallChanges;
        long start = System.nanoTime();
        String failure = "";
        try {
            probe.run();
        } catch (IOException | RuntimeException e) {
            failure = e.toString();
        }
        long duration = System.nanoTime() - start;
        boolean stalled = needsDisk && (changes % 2 == 1 || changes != stallChanges);
        (stalled ? current.stalled : current.latencies).add(duration);
        if (!stalled) {
            overall.add(duration);
        }
        if (stalled && failure.matches("(?s).*(request timed out|too many requests).*")) {
            current.stalledFailures.incrementAndGet();
        } else if (!failure.isEmpty()) {
            fault(name + " has failed: " + failure.substring(0, Math.min(failure.length(), 160)));
        }
        current.finishedProbes.add(name);
    }

    private void fault(String text) {
        faults.merge(period.name + ": " + text, 1, Integer::sum);
    }

    /** Counts the requests that begin from now on in a new period. */
    Period begin(String name) {
        period = new Period(name);
        return period;
    }

    Period period() {
        return period;
    }

    /** Returns whether a request of each kind has begun and ended in the current period. */
    boolean hasTriedAll() {
        return period.finishedProbes.containsAll(probes);
    }

    /** Called before a stall begins, and again when the writes that have waited for it are done. */
    synchronized void toggleStall() {
        stallChanges = stallChanges + 1;
    }

    int acknowledgedPuts() {
        return acknowledged.size();
    }

    /** Waits until the watch has passed a revision, so that a compaction cannot cancel it. */
    void awaitWatch(long revision) {
        Conditions.await("the watch of the well-behaved client", () -> streamEnded || deliveredRevision >= revision);
    }

    /** Checks the watch and the lease. */
    void verify() {
        Set<Long> expected = Set.copyOf(acknowledged);
        awaitWatch(expected.stream().mapToLong(Long::longValue).max().orElseThrow());
        if (!delivered.containsAll(expected)) {
            fault("the watch has missed an acknowledged put");
        }
        if (renewals.get() == 0 || calls.get(Load.get(LEASED_KEY)).getKvsCount() != 1) {
            fault("the lease is lost");
        }
    }

    String summary() {
        return delivered.size() + " events, " + renewals + " lease renewals";
    }

    /** Returns each broken promise so far, with its count. */
    Map<String, Integer> faults() {
        return new TreeMap<>(faults);
    }

    @Override
    public void close() {
        threads.shutdownNow();
        calls.close();
    }
}
