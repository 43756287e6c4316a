/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.quorate.Quorate;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.testing.ObservedFiles;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.raft.spi.contract.FreePort;
import dev.quorate.server.embed.EmbeddedMember;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A member closes while it has accepted calls. A write to its log that the test holds back keeps them pending. */
@Tag("slow")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DrainTest {
    private static final Bytes KEY = Bytes.utf8("key");
    private static final PutRequest PUT = PutRequest.of(KEY, KEY);

    /** Longer than the transport waits for its connections, and shorter than the member waits for its writes. */
    private static final long SLOW_DISK_MILLIS = 600;

    @TempDir
    Path work;

    private final int port = FreePort.next();
    private final String url = "http://127.0.0.1:" + port;
    private final CompletableFuture<Boolean> held = new CompletableFuture<>();
    private final CompletableFuture<Boolean> released = new CompletableFuture<>();
    private final List<EmbeddedMember> members = new ArrayList<>();
    private volatile boolean holding;

    @AfterEach
    void stop() {
        released.complete(true);
        members.forEach(EmbeddedMember::close);
    }

    private EmbeddedMember start() {
        Path data = ObservedFiles.of(work.resolve("data"), (operation, paths) -> {
            if (holding && operation.equals("write") && paths.get(0).toString().contains("/member/wal")) {
                held.complete(true);
                released.join();
            }
        });
        EmbeddedMember member = EmbeddedMember.on(data)
                .settings(Map.of("unsafe-no-fsync", "true"))
                .listen(url)
                .start();
        members.add(member);
        return member;
    }

    /** Closes a member whose log is held, and releases the log some time after the port has closed. */
    private void closeWithASlowDisk(EmbeddedMember member) {
        held.join();
        CompletableFuture<Void> closed =
                CompletableFuture.runAsync(member::close, task -> new Thread(task, "close").start());
        Conditions.await("a closed port", this::refusesConnections);
        released.completeOnTimeout(true, SLOW_DISK_MILLIS, TimeUnit.MILLISECONDS)
                .join();
        closed.join();
    }

    private boolean refusesConnections() {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            return !socket.isConnected();
        } catch (IOException e) {
            return true;
        }
    }

    private static EtcdException failureOf(CompletableFuture<?> call) {
        return (EtcdException) EtcdException.causeOf(catchThrowableOfType(RuntimeException.class, call::join));
    }

    @Test
    void answersTheApplicationAndRefusesItsLaterCallsWithACertainOutcome() {
        EmbeddedMember member = start();
        holding = true;
        CompletableFuture<PutResponse> put = member.kv().put(PUT);
        CompletableFuture<PutResponse> wrong = member.kv().put(PUT.withLease(7));

        closeWithASlowDisk(member);

        assertThat(put.join().header().revision()).isEqualTo(2);
        assertThat(failureOf(wrong)).hasMessage(EtcdError.LEASE_NOT_FOUND.text());
        EtcdException late = failureOf(member.kv().put(PUT));
        assertThat(late).hasMessage(EtcdError.STOPPED.text());
        assertThat(late.isOutcomeUnknown()).isFalse();
    }

    @Test
    void answersAGrpcClient() {
        EmbeddedMember member = start();
        try (Quorate client = Quorate.open(url)) {
            client.put("warm", "up");
            holding = true;
            CompletableFuture<PutResponse> put = client.services().kv().put(PUT);

            closeWithASlowDisk(member);

            assertThat(put.join().header().revision()).isEqualTo(3);
        }
    }

    @Test
    void answersAnHttpClientAndEndsItsConnection() {
        EmbeddedMember member = start();
        holding = true;
        CompletableFuture<HttpResponse<String>> put = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .build()
                .sendAsync(
                        HttpRequest.newBuilder(URI.create(url + "/v3/kv/put"))
                                .POST(HttpRequest.BodyPublishers.ofString("{\"key\":\"YQ==\"}"))
                                .build(),
                        HttpResponse.BodyHandlers.ofString());

        closeWithASlowDisk(member);

        assertThat(put.join().body()).contains("\"revision\":\"2\"");
        assertThat(put.join().headers().firstValue("Connection")).contains("close");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aStoreAnswersItsWritesBeforeItCloses(boolean autopilot) {
        String peers = "&name=a&initial-cluster=a=http://127.0.0.1:" + FreePort.next();
        List<CompletableFuture<PutResponse>> puts;
        try (Quorate store = Quorate.open(
                "file:" + work.resolve("store") + "?unsafe-no-fsync=true&autopilot=" + autopilot + peers)) {
            puts = IntStream.range(0, 200)
                    .mapToObj(each -> store.services().kv().put(PUT))
                    .toList();
        }

        assertThat(puts.stream().map(put -> put.join().header().revision()))
                .doesNotHaveDuplicates()
                .isSorted();
    }

    @Test
    void aWaitingLockCallEndsAsUnavailableAndKeepsItsPlace() {
        EmbeddedMember member = start();
        try (Quorate client = Quorate.open(url)) {
            member.locks().lock(KEY, lease(member.services())).join();
            CompletableFuture<?> waiter = client.services().locks().lock(KEY, lease(client.services()));
            Conditions.await("the waiter", () -> queued(member) == 2);

            member.close();

            assertThat(failureOf(waiter).code()).isEqualTo(StatusCode.UNAVAILABLE);
        }
        assertThat(queued(start())).isEqualTo(2);
    }

    private static long lease(Services services) {
        return services.leases().grant(new LeaseGrantRequest(600, 0)).join().id();
    }

    private static long queued(EmbeddedMember member) {
        return member.kv()
                .range(RangeRequest.builder(KeyRange.prefix(KEY)).build())
                .join()
                .count();
    }

    @Test
    void givesUpAWriteWithoutAQuorum() {
        String cluster = "a=http://127.0.0.1:" + FreePort.next() + ",b=http://127.0.0.1:" + FreePort.next();
        for (String name : List.of("a", "b")) {
            members.add(EmbeddedMember.on(work.resolve(name))
                    .name(name)
                    .initialCluster(cluster)
                    .launch());
        }
        members.forEach(member -> member.ready().join());
        members.get(0).close();
        CompletableFuture<PutResponse> put = members.get(1).kv().put(PUT);

        members.get(1).close();

        assertThat(failureOf(put)).hasMessage(EtcdError.STOPPED.text());
    }
}
