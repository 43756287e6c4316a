/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.embed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.quorate.Change;
import dev.quorate.Entry;
import dev.quorate.Hold;
import dev.quorate.Quorate;
import dev.quorate.QuorateException;
import dev.quorate.Subscription;
import dev.quorate.View;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.storage.ChecksumException;
import dev.quorate.files.DurableFiles;
import dev.quorate.server.startup.ReservedPorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.DoubleSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The faults come from the receiver of the metrics, which the member calls at its launch and after each WAL write. */
@Tag("slow")
@Timeout(60)
class RestartingStoreTest {
    private static final String FULL = "No space left on device";

    @TempDir
    Path folder;

    private final AtomicReference<@Nullable Throwable> atWrite = new AtomicReference<>();
    private final Queue<Runnable> atLaunch = new ConcurrentLinkedQueue<>();

    private Path data() {
        return folder.resolve("data");
    }

    private Quorate open(String settings) {
        return Quorate.builder("file:" + data() + settings)
                .metrics(new Faults())
                .timeLimit(Duration.ofSeconds(30))
                .open();
    }

    private static RuntimeException io(String message) {
        return new UncheckedIOException("cannot write", new IOException(message));
    }

    /** Returns a failure as a system call of the JDK throws it. */
    private static RuntimeException system(String call, IOException failure) {
        failure.setStackTrace(new StackTraceElement[] {
            new StackTraceElement(null, "java.base", null, "sun.nio.ch.FileChannelImpl", call, null, -1)
        });
        return new UncheckedIOException("cannot write", failure);
    }

    private void fail(Quorate store, Throwable fault) {
        atWrite.set(fault);
        assertThatThrownBy(() -> store.put("unknown", "")).isInstanceOf(QuorateException.class);
    }

    private static void assertStopped(Quorate store, String cause) {
        QuorateException refusal = catchThrowableOfType(QuorateException.class, () -> store.get("k"));
        assertThat(refusal).hasMessageContaining(cause);
        assertThat(refusal.is(EtcdError.STOPPED)).isTrue();
        assertThat(refusal.mayPass()).isFalse();
        assertThatThrownBy(() -> store.put("k", ""))
                .isExactlyInstanceOf(QuorateException.class)
                .hasMessageContaining(cause);
        assertThatThrownBy(() -> store.lock("lock")).hasMessageContaining(cause);
        assertThatThrownBy(() -> store.view("k")).hasMessageContaining(cause);
    }

    static Stream<Throwable> shortages() {
        return Stream.of(
                io("Too many open files"),
                system("write", new IOException("Aucun espace disponible sur le périphérique")),
                system("open", new FileSystemException("0.wal", null, "Zu viele offene Dateien")),
                io("While appending to file: 000012.sst: Aucun espace disponible sur le périphérique"),
                new OutOfMemoryError("Java heap space"));
    }

    @ParameterizedTest
    @MethodSource("shortages")
    void keepsLocksWatchesAndViewsThroughAShortageThatAlsoFailsLaunches(Throwable fault) throws Exception {
        LinkedBlockingQueue<Change> changes = new LinkedBlockingQueue<>();
        try (Quorate store = open("");
                Subscription watch = store.watch("k", changes::addAll);
                View view = store.view("k");
                Hold hold = store.lock("lock")) {
            long before = store.put("k", "before");
            store.put("leased", "", Duration.ofHours(1));
            atLaunch.addAll(List.of(() -> raise(fault), () -> raise(fault)));

            fail(store, fault);

            assertThat(store.get("k").map(Entry::text)).contains("before");
            assertThat(atLaunch).isEmpty();
            long after = store.put("k", "after");
            assertThat(List.of(changes.take().revision(), changes.take().revision()))
                    .containsExactly(before, after);
            assertThat(view.await(after).get("k").map(Entry::text)).contains("after");
            assertThat(watch.ended().toCompletableFuture()).isNotDone();
            assertThat(hold.isHeld()).isTrue();
            assertThat(store.get("leased")).isPresent();
        }
    }

    /** With this quota, the store is larger than a generation of its history. */
    @ParameterizedTest
    @ValueSource(strings = {"", "&autopilot=true"})
    void keepsTheHistoryOfALargeStore(String settings) throws Exception {
        try (Quorate store = open("?quota-backend-bytes=16000000&unsafe-no-fsync=true" + settings)) {
            Stream.of("a", "b", "c").forEach(key -> store.put(key, "x".repeat(700_000)));
            long first = store.put("k", "first");
            for (int i = 0; i < 1100; i++) {
                store.put("counter", "");
            }
            fail(store, io(FULL));
            assertThat(store.get("k")).isPresent();
            // The second write waits for the first check of the new member.
            Stream.of("d", "e").forEach(key -> store.put(key, "x".repeat(100_000)));

            var past =
                    RangeRequest.of(Bytes.utf8("k")).toBuilder().revision(first).build();
            assertThat(store.services().kv().range(past).get().count()).isOne();
        }
    }

    @Test
    void asksForANewProcessIfItsPortStaysBound() throws Exception {
        CompletableFuture<String> request = new CompletableFuture<>();
        try (ServerSocket former = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                ReservedPorts ports = new ReservedPorts(false, data());
                Quorate store = open("")) {
            store.services().health().whenNewProcessIsNeeded(request::complete);
            atLaunch.add(() -> ports.reserve(List.of("http://127.0.0.1:" + former.getLocalPort())));
            fail(store, new OutOfMemoryError("Java heap space"));

            assertStopped(store, "could not restart: listen tcp");
        }
        assertThat(request).succeedsWithin(Duration.ofSeconds(30)).asString().contains("bind");
    }

    @Test
    void keepsTheDirectoryLockedUntilItIsClosedDuringARestart() throws Exception {
        Semaphore launches = new Semaphore(0);
        try (Quorate store = open("")) {
            store.put("k", "kept");
            Runnable failing = () -> {
                launches.release();
                throw io(FULL);
            };
            atLaunch.addAll(Stream.generate(() -> failing).limit(100).toList());
            fail(store, io(FULL));
            launches.acquire();

            assertThatThrownBy(() -> Quorate.open("file:" + data())).hasMessageContaining("in use");
        }
        try (Quorate store = Quorate.open("file:" + data())) {
            assertThat(store.get("k")).isPresent();
        }
    }

    @Test
    void restartsAgainAfterTheAutopilotHasMetAnErrorOfTheSystem() throws IOException {
        Path record = data().resolve("member/autopilot");
        try (Quorate store = open("?autopilot=true")) {
            store.put("k", "kept");
            Path saved = Files.move(record, folder.resolve("saved"));
            Files.createDirectory(record);
            atLaunch.add(() -> {});
            atLaunch.add(() -> assertThatCode(() -> Files.move(saved, record, StandardCopyOption.REPLACE_EXISTING))
                    .doesNotThrowAnyException());
            fail(store, io(FULL));

            assertThat(store.get("k")).isPresent();
        }
    }

    static Stream<Arguments> lastingFaults() {
        return Stream.of(
                Arguments.of(system("force", new IOException(FULL)), FULL, true),
                Arguments.of(system("force", new IOException("Input/output error")), "Input/output error", true),
                Arguments.of(new ExceptionInInitializerError(io("Too many open files")), "open files", true),
                Arguments.of(system("open", new NoSuchFileException("0.wal")), "0.wal", false),
                Arguments.of(io("unknown record"), "unknown record", false),
                Arguments.of(new UncheckedIOException(new ChecksumException("bad block", null)), "bad block", false));
    }

    @ParameterizedTest
    @MethodSource("lastingFaults")
    void stopsForGoodAndNamesTheCause(Throwable fault, String cause, boolean newProcessHelps) throws Exception {
        CompletableFuture<String> request = new CompletableFuture<>();
        try (Quorate store = open("");
                Subscription watch = store.watch("k", changes -> {})) {
            store.services().health().whenNewProcessIsNeeded(request::complete);
            Hold hold = store.lock("lock");
            fail(store, fault);

            assertStopped(store, cause);
            assertThatThrownBy(watch.ended().toCompletableFuture()::get).hasMessageContaining(cause);
            hold.lost().toCompletableFuture().get();
        }
        if (newProcessHelps) {
            assertThat(request.get()).contains(cause);
        } else {
            assertThat(request).isNotDone();
        }
    }

    /** A listener that calls {@code System.exit} waits like this for a shutdown hook. */
    @Test
    void closesWhileTheListenerForANewProcessWaitsForThat() throws Exception {
        Quorate store = open("");
        CompletableFuture<Void> closed = new CompletableFuture<>();
        store.services().health().whenNewProcessIsNeeded(reason -> {
            CompletableFuture.runAsync(store::close).join();
            closed.complete(null);
        });
        atWrite.set(new StackOverflowError());
        var _ = catchThrowable(() -> store.put("k", ""));

        closed.get();
        assertThatCode(() -> open("").close()).doesNotThrowAnyException();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "?autopilot=true"})
    void createsNoStoreInADeletedDirectory(String settings) throws IOException {
        try (Quorate store = open(settings)) {
            store.put("k", "");
            DurableFiles.deleteTree(data());
            fail(store, io(FULL));

            assertStopped(store, "deleted, emptied or replaced");
        }
        assertThat(data().resolve("member/wal")).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "?autopilot=true"})
    void createsNoStoreInAnEmptiedDirectory(String settings) throws IOException {
        try (Quorate store = open(settings)) {
            DurableFiles.deleteTree(data().resolve("member/wal"));
            fail(store, io(FULL));

            assertStopped(store, "deleted, emptied or replaced");
        }
    }

    @Test
    void opensNoOtherStoreAtTheSamePath() throws IOException {
        Path other = folder.resolve("other");
        try (Quorate store = Quorate.open("file:" + other)) {
            Stream.of("a", "b", "c").forEach(key -> store.put(key, ""));
        }
        try (Quorate store = open("")) {
            Files.move(data(), folder.resolve("moved"));
            Files.move(other, data());
            fail(store, io(FULL));

            assertStopped(store, "deleted, emptied or replaced");
        }
    }

    @Test
    void servesNoOlderCopyOfItsFiles() throws IOException {
        Path older = folder.resolve("older");
        Quorate.open("file:" + older).close();
        try (Quorate store = open("")) {
            store.put("k", "");
            atLaunch.add(() -> {
                try {
                    for (String name : List.of("member/wal", "member/store-h2")) {
                        DurableFiles.deleteTree(data().resolve(name));
                        Files.move(older.resolve(name), data().resolve(name));
                    }
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
            fail(store, io(FULL));

            assertStopped(store, "has lost writes");
        }
    }

    @Test
    void forcesNoClusterAtARestart() throws IOException {
        open("").close();
        try (Quorate store = open("?force-new-cluster=true")) {
            store.services()
                    .cluster()
                    .memberAdd(List.of("http://127.0.0.1:1"), true)
                    .join();
            fail(store, io(FULL));

            // A forced start would drop the learner. This class path has no transport to reach it.
            assertStopped(store, "could not restart");
        }
        assertThatThrownBy(() -> open("?force-new-cluster=true").close())
                .hasMessageContaining("skipped force-new-cluster")
                .hasMessageContaining(data().resolve("member/forced").toString());

        Files.delete(data().resolve("member/forced"));
        try (Quorate store = open("?force-new-cluster=true")) {
            assertThat(store.services().cluster().memberList(true).join().members())
                    .hasSize(1);
        }
    }

    private static void raise(@Nullable Throwable fault) {
        if (fault instanceof Error error) {
            throw error;
        } else if (fault != null) {
            throw (RuntimeException) fault;
        }
    }

    private final class Faults implements Metrics {
        @Override
        public Counter counter(String name, String help, String... labels) {
            return amount -> {};
        }

        @Override
        public void gauge(String name, String help, DoubleSupplier value, String... labels) {
            Runnable task = name.equals("quorate_log_info") ? atLaunch.poll() : null;
            if (task != null) {
                task.run();
            }
        }

        @Override
        public void removeGauge(String name, String help, String... labels) {}

        @Override
        public Histogram histogram(String name, String help, double[] buckets, String... labels) {
            return value -> raise(name.contains("wal_fsync") ? atWrite.getAndSet(null) : null);
        }
    }
}
