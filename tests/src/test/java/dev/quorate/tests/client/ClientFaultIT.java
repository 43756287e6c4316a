/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.tests.client.Results.failureOf;
import static dev.quorate.tests.client.Results.get;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.LeaseKeepAliveResponse;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.SortOrder;
import dev.quorate.api.model.SortTarget;
import dev.quorate.api.model.StatusResponse;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.client.RemoteServices;
import dev.quorate.client.RemoteSettings;
import dev.quorate.recipe.LeaseKeeper;
import dev.quorate.recipe.Scheduler;
import dev.quorate.tests.harness.ClusterProcess;
import dev.quorate.tests.harness.Member;
import dev.quorate.tests.harness.Network;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * One client with 64 threads writes, watches and renews leases while the member that it uses fails. Each fault lasts
 * until every thread has done all three again. Partitions need network namespaces.
 */
@Timeout(900)
@Tag("alone") // uses network namespaces, and runs 64 client threads
class ClientFaultIT {
    private static final int THREADS = 64;
    private static final long TTL_SECONDS = 30;
    private static final Duration PAUSE = Duration.ofMillis(200);
    private static final KeyRange ALL = KeyRange.prefix(Bytes.utf8("w"));
    private static final Scheduler SCHEDULER = Scheduler.create();

    private enum Fault {
        KILL,
        FREEZE,
        PARTITION
    }

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path work;

    private final List<Worker> workers = new ArrayList<>();
    private final AtomicInteger phase = new AtomicInteger();
    private volatile boolean stopped;

    @Test
    void losesAndRepeatsNothing() throws IOException, InterruptedException {
        try (ClusterProcess cluster = new ClusterProcess(work, Network.cuttableIfPermitted(3), List.of())) {
            cluster.bootstrap(Collections.nCopies(3, TestPrograms.quorate()));
            List<String> endpoints =
                    cluster.members().stream().map(Member::endpoint).toList();
            try (RemoteServices client = ChannelKind.GRPC_JAVA.client(endpoints, RemoteSettings.defaults())) {
                for (int i = 0; i < THREADS; i++) {
                    workers.add(new Worker(client, i));
                }
                workers.forEach(worker -> new Thread(worker.task, "worker").start());
                awaitProgress("the start");
                inject(Fault.KILL, cluster, usedMember(client, true));
                inject(Fault.FREEZE, cluster, usedMember(client, true));
                if (cluster.network().isCuttable()) {
                    inject(Fault.PARTITION, cluster, usedMember(client, true));
                    inject(Fault.PARTITION, cluster, usedMember(client, false));
                }
                awaitProgress("the last recovery");
                stopped = true;
                workers.forEach(worker -> get(worker.task));
                check(client);
            }
            cluster.network().skipUnlessCuttable();
        } finally {
            stopped = true;
        }
    }

    /** Waits for a cluster whose members all work, and returns the one in use, after making it leader or follower. */
    private static int usedMember(RemoteServices client, boolean leads) {
        List<Long> ids = new ArrayList<>();
        for (String endpoint : client.endpoints()) {
            try (RemoteServices one = client.at(endpoint)) {
                ids.add(get(one.cluster().memberList(true)).header().memberId());
            }
        }
        AtomicInteger used = new AtomicInteger();
        Conditions.await("the transfer of leadership", () -> {
            StatusResponse status = get(client.maintenance().status());
            used.set(ids.indexOf(status.header().memberId()));
            int leader = ids.indexOf(status.leader());
            if (leader >= 0 && leads != (leader == used.get())) {
                try (RemoteServices one = client.at(client.endpoints().get(leader))) {
                    get(one.maintenance()
                            .moveLeader(ids.get((used.get() + (leads ? 0 : 1)) % ids.size()))
                            .handle((done, failure) -> true));
                }
                return false;
            }
            return leader >= 0;
        });
        return used.get();
    }

    private void inject(Fault fault, ClusterProcess cluster, int victim) throws IOException, InterruptedException {
        Member member = cluster.member(victim);
        switch (fault) {
            case KILL -> member.process().kill();
            case FREEZE -> member.process().signal("STOP");
            case PARTITION -> isolate(cluster, victim, true);
        }
        awaitProgress(fault + " of " + member.name());
        switch (fault) {
            case KILL -> member.restart();
            case FREEZE -> member.process().signal("CONT");
            case PARTITION -> isolate(cluster, victim, false);
        }
    }

    /** Cuts only the connections between members, so the client still reaches the victim. */
    private static void isolate(ClusterProcess cluster, int victim, boolean cut)
            throws IOException, InterruptedException {
        for (int other = 0; other < cluster.members().size(); other++) {
            if (other != victim) {
                cluster.network().cut(victim, other, cut);
                cluster.network().cut(other, victim, cut);
            }
        }
    }

    private void awaitProgress(String cause) {
        int wanted = phase.incrementAndGet();
        Conditions.await("progress of all threads after " + cause, () -> {
            workers.stream().filter(worker -> worker.task.isDone()).forEach(worker -> get(worker.task));
            return workers.stream().allMatch(worker -> worker.completedPhase >= wanted);
        });
    }

    /** Compares the results and the events of each thread with the store. */
    private void check(RemoteServices client) {
        RangeResponse store = get(client.kv()
                .range(RangeRequest.builder(ALL)
                        .sort(SortTarget.MOD, SortOrder.ASCEND)
                        .build()));
        assertThat(store.kvs())
                .as("keys that were written twice")
                .filteredOn(kv -> kv.version() != 1)
                .isEmpty();
        for (Worker worker : workers) {
            List<KeyValue> own = store.kvs().stream()
                    .filter(kv -> kv.key().startsWith(worker.prefix))
                    .toList();
            Map<Bytes, Long> revisions = new HashMap<>();
            own.forEach(kv -> revisions.put(kv.key(), kv.modRevision()));
            assertThat(revisions).containsAllEntriesOf(worker.acknowledged);
            assertThat(worker.unprocessed).noneMatch(revisions::containsKey);
            Conditions.await(
                    "the last event", () -> worker.readEvents() >= own.getLast().modRevision());
            assertThat(worker.events)
                    .filteredOn(kv -> kv.modRevision() <= store.header().revision())
                    .containsExactlyElementsOf(own);
            assertThat(worker.keeper.isHeld()).isTrue();
            assertThat(get(client.leases().timeToLive(worker.keeper.id(), false))
                            .ttlSeconds())
                    .isPositive();
        }
    }

    /** Writes each of its keys once, and watches them. It renews one lease itself, and leaves one to a keeper. */
    private final class Worker {
        final FutureTask<Boolean> task = new FutureTask<>(this::run, true);
        final Bytes prefix;
        final LeaseKeeper keeper;
        final Map<Bytes, Long> acknowledged = new HashMap<>();
        final List<Bytes> unprocessed = new ArrayList<>();
        final List<KeyValue> events = new ArrayList<>();
        /** Last phase in which a write and a renewal have begun and succeeded, and the write was seen. */
        volatile int completedPhase;

        private final Services services;
        private final WatchStream watch;
        private final long lease;

        Worker(RemoteServices client, int number) {
            services = client.withTimeLimit(Duration.ofSeconds(3));
            prefix = Bytes.utf8("w" + number + "/");
            lease = granted(() -> client.leases().grant(new LeaseGrantRequest(TTL_SECONDS, 0)))
                    .id();
            keeper = granted(() -> LeaseKeeper.grant(client.leases(), TTL_SECONDS, SCHEDULER));
            watch = client.watches().open(() -> {});
            watch.create(new WatchCreateRequest(KeyRange.prefix(prefix), 0, false, List.of(), false, 0, false));
            assertThat(Results.next(watch).created()).isTrue();
        }

        private void run() {
            TreeMap<Long, Integer> phaseByRevision = new TreeMap<>();
            for (int i = 0; !stopped; i++) {
                int begun = phase.get();
                boolean renewed = renew();
                long revision = write(prefix.concat(Bytes.utf8(String.valueOf(i))));
                if (renewed && revision > 0) {
                    phaseByRevision.put(revision, begun);
                }
                Conditions.pause(PAUSE);
                Map.Entry<Long, Integer> seen = phaseByRevision.floorEntry(readEvents());
                completedPhase = seen == null ? 0 : seen.getValue();
            }
        }

        private boolean renew() {
            LeaseKeepAliveResponse response =
                    get(services.leases().keepAlive(lease).exceptionally(failure -> null));
            assertThat(response == null || response.ttlSeconds() > 0)
                    .as("the lease exists")
                    .isTrue();
            return response != null;
        }

        /** Returns the revision; 0 after a failure. */
        private long write(Bytes key) {
            CompletableFuture<PutResponse> put = services.kv().put(PutRequest.of(key, key));
            if (get(put.handle((response, failure) -> failure == null))) {
                acknowledged.put(key, get(put).header().revision());
            } else if (!failureOf(put).isOutcomeUnknown()) {
                unprocessed.add(key);
            }
            return acknowledged.getOrDefault(key, 0L);
        }

        /** Returns the revision of the last event so far. */
        long readEvents() {
            for (WatchResponse response = watch.poll(); response != null; response = watch.poll()) {
                assertThat(response.canceled() || response.created())
                        .as("%s", response)
                        .isFalse();
                response.events().forEach(event -> events.add(event.kv()));
            }
            return events.isEmpty() ? 0 : events.getLast().modRevision();
        }
    }

    /** Repeats a grant, which an election on a busy machine can fail. */
    private static <T> T granted(Supplier<CompletableFuture<T>> grant) {
        T result = get(grant.get().exceptionally(failure -> null));
        return result == null ? get(grant.get()) : result;
    }
}
