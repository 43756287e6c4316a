/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.embed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageEngineProvider;
import dev.quorate.api.storage.StorageException;
import dev.quorate.member.app.Member;
import dev.quorate.raft.spi.PeerObserver;
import dev.quorate.raft.spi.PeerSettings;
import dev.quorate.raft.spi.PeerSockets;
import dev.quorate.raft.spi.PeerTls;
import dev.quorate.raft.spi.PeerTransportProvider;
import dev.quorate.raft.spi.PeerTransportProvider.Peers;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.datadir.StorageEngines;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Starts that are given up, and members with adapters and an executor of the application. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class GuestStartTest {
    private static final Bytes KEY = Bytes.utf8("k");

    @TempDir
    Path directory;

    /** A network that delivers nothing. */
    private static final class Silence implements PeerTransportProvider {
        final CompletableFuture<Void> opened = new CompletableFuture<>();
        final CompletableFuture<Void> asked = new CompletableFuture<>();
        final CompletableFuture<Answer> answer = new CompletableFuture<>();

        @Override
        public String name() {
            return "silence";
        }

        @Override
        public Peers open(PeerSettings settings, PeerObserver observer) {
            opened.complete(null);
            return Member.noPeers();
        }

        @Override
        public CompletionStage<Answer> ask(
                String url, String name, Bytes request, @Nullable PeerTls tls, PeerSockets sockets, long nanos) {
            asked.complete(null);
            return answer;
        }
    }

    /** The engine in memory under another name, with writes that can fail. */
    private record Fragile(AtomicBoolean broken) implements StorageEngineProvider {
        @Override
        public String name() {
            return "fragile";
        }

        @Override
        public boolean durable() {
            return false;
        }

        @Override
        public StorageEngine open(Path folder, List<Bucket> buckets) {
            StorageEngine engine = StorageEngines.named("memory").open(folder, buckets);
            return (StorageEngine) Proxy.newProxyInstance(
                    getClass().getClassLoader(), new Class<?>[] {StorageEngine.class}, (proxy, method, arguments) -> {
                        if (broken.get() && method.getName().equals("write")) {
                            throw new StorageException("the disk is gone", null);
                        }
                        return method.invoke(engine, arguments);
                    });
        }
    }

    private EmbeddedMember.Builder oneOfTwo(Silence network) {
        return EmbeddedMember.on(directory)
                .name("a")
                .initialCluster("a=http://127.0.0.1:1,b=http://127.0.0.1:2")
                .peerTransport(network);
    }

    private static Silence refusing() {
        Silence network = new Silence();
        network.answer.completeExceptionally(new IllegalStateException("refused"));
        return network;
    }

    private static void assertInterrupted(CompletableFuture<Void> when, Runnable start) {
        when.thenRun(Thread.currentThread()::interrupt);
        Throwable failure = catchThrowable(start::run);
        assertThat(Thread.interrupted()).isTrue();
        assertThat(failure).isInstanceOf(BootException.class).hasCauseInstanceOf(InterruptedException.class);
    }

    @Test
    void anInterruptEndsTheWaitForAMajorityAndFreesTheDirectory() {
        Silence network = refusing();
        assertInterrupted(network.opened, oneOfTwo(network)::start);
        oneOfTwo(network).launch().close();
    }

    @Test
    void anInterruptEndsTheQueryOfAPeer() {
        Silence network = new Silence();
        assertInterrupted(network.asked, oneOfTwo(network).joinExisting()::launch);
        assertThat(network.answer).isDone();
    }

    @Test
    void aTimeLimitEndsTheStartAndFreesTheDirectory() {
        assertThatThrownBy(() -> oneOfTwo(refusing()).start(Duration.ofMillis(200)))
                .isInstanceOf(BootException.class)
                .hasCauseInstanceOf(TimeoutException.class)
                .hasMessageContaining("200 ms");
        oneOfTwo(refusing()).launch().close();
    }

    @Test
    void callbacksRunOnTheChosenExecutorUntilItShutsDown() {
        ExecutorService executor = Executors.newSingleThreadExecutor(task -> new Thread(task, "chosen"));
        EmbeddedMember member = oneOfTwo(refusing()).executor(executor).launch();
        try {
            CompletableFuture<String> signalled = new CompletableFuture<>();
            member.watches()
                    .open(() -> signalled.complete(Thread.currentThread().getName()))
                    .create(WatchCreateRequest.of(KeyRange.single(KEY)));
            assertThat(signalled.join()).isEqualTo("chosen");

            CompletableFuture<Void> ready = member.ready();
            executor.shutdown();
            member.close();
            assertThatThrownBy(ready::join).hasCauseInstanceOf(BootException.class);
        } finally {
            member.close();
            executor.shutdown();
        }
    }

    @Test
    void aFailureEndsAllCalls() throws ReflectiveOperationException {
        AtomicBoolean broken = new AtomicBoolean();
        try (EmbeddedMember member =
                EmbeddedMember.inMemory().storage(new Fragile(broken)).start()) {
            member.locks().lock(KEY, GuestTest.lease(member)).join();
            CompletableFuture<?> waiter = member.locks().lock(KEY, GuestTest.lease(member));
            member.kv().put(PutRequest.of(KEY, KEY)).join();
            broken.set(true);
            member.kv().put(PutRequest.of(KEY, KEY));

            assertThat(member.failure().toCompletableFuture().join()).hasStackTraceContaining("the disk is gone");
            assertThatThrownBy(waiter::join).hasMessageContaining(EtcdError.STOPPED.text());
            GuestTest.assertEveryCallIsStopped(member);
        }
    }

    private EmbeddedMember.Builder withoutDisk() {
        return EmbeddedMember.on(directory).storage(new Fragile(new AtomicBoolean()));
    }

    private static void assertRejected(EmbeddedMember.Builder builder, String message) {
        assertThatThrownBy(() -> builder.launch().close())
                .isInstanceOf(BootException.class)
                .hasMessageContaining(message);
    }

    @Test
    void anyEngineWithoutADiskCannotFormOrJoinACluster() {
        assertRejected(
                oneOfTwo(refusing()).storage(new Fragile(new AtomicBoolean())),
                "--storage=fragile keeps nothing, and a member that forgets must not come back");
        assertRejected(withoutDisk().joinExisting(), "it cannot join a cluster (--initial-cluster-state=existing)");
        assertRejected(
                withoutDisk().settings(Map.of("discovery-srv", "example.invalid")),
                "it cannot join a cluster through discovery");
    }

    @Test
    void anyEngineWithoutADiskCannotArchiveItsLogOrRestoreABackup() {
        String backups = directory.resolve("backups").toString();
        assertRejected(
                withoutDisk().settings(Map.of("backup-dir", backups, "backup-log-interval", "1s")),
                "needs a WAL, which --storage=fragile does not have");
        assertRejected(
                withoutDisk().settings(Map.of("autopilot", "true", "initial-snapshot", backups)),
                "--initial-snapshot needs --autopilot and a data dir");
    }

    @Test
    void anyEngineWithoutADiskGetsAQuotaThatFitsTheHeap() {
        try (EmbeddedMember member =
                withoutDisk().memoryBytes(MemoryBudget.BYTES_MIN).start()) {
            assertThat(member.maintenance().status().join().dbSizeQuotaBytes()).isBetween(1L, MemoryBudget.BYTES_MIN);
        }
    }

    @Test
    void usesASnapshotFormatThatIsNotOnTheClassPath() {
        SnapshotFormat format = (SnapshotFormat) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {SnapshotFormat.class}, (proxy, method, arguments) -> {
                    throw EtcdError.NO_SPACE.exception();
                });
        try (EmbeddedMember member =
                EmbeddedMember.inMemory().adapter(SnapshotFormat.class, format).start()) {
            assertThatThrownBy(() -> member.maintenance().snapshot().join().next())
                    .hasMessageContaining(EtcdError.NO_SPACE.text());
        }
        assertThatThrownBy(() -> EmbeddedMember.inMemory().adapter(String.class, "text"))
                .isInstanceOf(IllegalArgumentException.class);
    }
}
