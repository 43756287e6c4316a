/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.overload;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.overload.Group.Proof;
import dev.quorate.tests.overload.Group.Reading;
import dev.quorate.wire.etcdserverpb.RangeRequest;
import dev.quorate.wire.etcdserverpb.WatchCreateRequest;
import dev.quorate.wire.etcdserverpb.WatchRequest;
import dev.quorate.wire.etcdserverpb.WatchResponse;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Overloads a gRPC proxy with {@code -Xmx256m}. */
@EnabledOnOs(OS.LINUX) // measures the resident memory
@Tag("alone") // fills the CPU
@Tag("extended")
class ProxyOverloadIT {
    private static final String PREFIX = "watched/";
    private static final int VALUE_BYTES = 1_400_000;
    private static final String REFUSALS = "quorate_memory_refusals_total{share=\"watches\"";
    private static final int UNREAD_STREAMS = 1000;
    private static final int ROUNDS = 20;
    private static final int WAIT_SECONDS = 30;
    private static final int PAUSE_MILLIS = 50;

    @TempDir
    Path work;

    @Test
    @Timeout(180)
    void servesWatchersBesideUnreadStreamsAndLargeRanges() throws IOException, InterruptedException {
        try (Server member = new Server(work.resolve("member"));
                Server proxy = new Server(work.resolve("proxy"))) {
            member.startQuorate("memory");
            proxy.startProxy(member);
            try (Calls direct = new Calls(member.port());
                    Calls proxied = new Calls(proxy.port())) {
                long first = put(direct, "first", 1);
                for (int i = 0; i < 4; i++) {
                    put(direct, "large" + i, VALUE_BYTES);
                }
                overload(proxy, direct, proxied, groups(first + 1));
            }
            Conditions.await("the release of the memory", () -> isIdle(proxy));
            assertThat(proxy.poll()).as("the proxy runs").isTrue();
        }
    }

    private static boolean isIdle(Server proxy) {
        try {
            Map<String, Long> shares = proxy.shares();
            shares.remove("caches");
            return shares.values().stream().mapToLong(Long::longValue).sum() <= 64 << 10; // the request for metrics
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void overload(Server proxy, Calls direct, Calls proxied, List<Group> groups)
            throws IOException, InterruptedException {
        List<Watcher> watchers = new ArrayList<>(List.of(new Watcher(proxied, 0)));
        Latencies latencies = new Latencies();
        try (Generator generator = new Generator(proxy.port(), groups)) {
            generator.start();
            for (int round = 1;
                    round <= ROUNDS
                            || !groups.stream().allMatch(Group::isProven)
                            || proxy.metric(REFUSALS) < UNREAD_STREAMS;
                    round++) {
                long revision = put(direct, "small", 100);
                if (round % 10 == 0 && round <= ROUNDS) {
                    watchers.add(new Watcher(proxied, revision));
                }
                latencies.add(expect(watchers, revision));
                if (round == ROUNDS) {
                    watchers.add(new Watcher(proxied, 0));
                }
            }
            for (int round = 1; round <= ROUNDS; round++) {
                int bytes = round % 10 == 0 ? VALUE_BYTES : 10_000;
                latencies.add(expect(watchers, put(direct, "small", bytes)));
            }
            assertThat(groups)
                    .allSatisfy(group -> assertThat(group.wrongResults()).isEmpty());
        }
        System.out.println("from a put to its events: " + latencies);
    }

    /** Checks the next event of each watcher, pauses the writer, and returns the nanoseconds until the last event. */
    private static long expect(List<Watcher> watchers, long revision) throws InterruptedException {
        long startNanos = System.nanoTime();
        for (Watcher watcher : watchers) {
            assertThat(watcher.received.poll(WAIT_SECONDS, TimeUnit.SECONDS))
                    .as("watcher %d", watchers.indexOf(watcher))
                    .isEqualTo("revision " + revision);
        }
        long nanos = System.nanoTime() - startNanos;
        Conditions.pause(Duration.ofMillis(PAUSE_MILLIS));
        return nanos;
    }

    /** Returns 1,000 unread watch streams, half of them on the keys of the good watchers, and ranges of 5.6 MB. */
    private static List<Group> groups(long revision) {
        List<Group> groups = new ArrayList<>();
        groups.add(new Group(
                        "unread watch",
                        10,
                        Request.grpc("Watch/Watch", watch("~", revision)).open())
                .streams(50)
                .reading(Reading.STOPPED)
                .proof(Proof.SENT));
        for (int i = 0; i < 250; i++) { // different ranges share no watcher at the member
            groups.add(new Group(
                            "unread watch",
                            1,
                            Request.grpc("Watch/Watch", watch("~" + i, revision))
                                    .open())
                    .streams(2)
                    .reading(Reading.STOPPED)
                    .proof(Proof.SENT));
        }
        Request range = Request.grpc(
                "KV/Range",
                RangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(PREFIX))
                        .setRangeEnd(ByteString.copyFromUtf8(PREFIX + "~"))
                        .build());
        groups.add(new Group("large range", 20, range).proof(Proof.ENDED).repeat(3, PAUSE_MILLIS));
        groups.add(new Group("unread range", 20, range).reading(Reading.STOPPED).proof(Proof.SENT));
        return groups;
    }

    private static long put(Calls calls, String key, int bytes) {
        return calls.put(Load.put(PREFIX + key, bytes, 0)).getHeader().getRevision();
    }

    private static WatchRequest watch(String end, long revision) {
        return WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(PREFIX))
                        .setRangeEnd(ByteString.copyFromUtf8(PREFIX + end))
                        .setStartRevision(revision))
                .build();
    }

    /** Watcher that reads at once and never resumes. */
    private static final class Watcher implements StreamObserver<WatchResponse> {
        final BlockingQueue<String> received = new LinkedBlockingQueue<>();

        Watcher(Calls calls, long revision) throws InterruptedException {
            calls.open("Watch/Watch", watch("~", revision), WatchResponse.getDefaultInstance(), this);
            assertThat(received.poll(WAIT_SECONDS, TimeUnit.SECONDS)).isEqualTo("created");
        }

        @Override
        public void onNext(WatchResponse response) {
            if (response.getCanceled() || response.getCreated()) {
                received.add(response.getCanceled() ? response.toString() : "created");
            }
            response.getEventsList()
                    .forEach(event -> received.add("revision " + event.getKv().getModRevision()));
        }

        @Override
        public void onError(Throwable failure) {
            received.add(failure.toString());
        }

        @Override
        public void onCompleted() {
            received.add("completed");
        }
    }
}
