/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.embed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Elections;
import dev.quorate.api.inbound.RangeStream;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.LeaderResponse;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.LockResponse;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import java.lang.reflect.Array;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The threads on which a member calls its application, and the end of all calls when it closes. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class GuestTest {
    private static final Bytes NAME = Bytes.utf8("name");
    private static final PutRequest PUT = PutRequest.of(NAME, NAME);

    static long lease(EmbeddedMember member) {
        return member.leases().grant(new LeaseGrantRequest(600, 0)).join().id();
    }

    private static void assertStopped(String call, Future<?> future) {
        assertThat(catchThrowable(() -> future.get(30, TimeUnit.SECONDS)))
                .as(call)
                .cause()
                .matches(GuestTest::isStopped, "server stopped");
    }

    private static boolean isStopped(Throwable failure) {
        return failure instanceof EtcdException known && known.is(EtcdError.STOPPED);
    }

    /** Reads a stream as an application does: it polls again only after a signal. */
    private static final class Reader {
        final Semaphore signals = new Semaphore(0);
        final WatchStream stream;

        Reader(EmbeddedMember member) {
            stream = member.watches().open(signals::release);
        }

        WatchResponse next() {
            WatchResponse response = stream.poll();
            while (response == null) {
                signals.acquireUninterruptibly();
                response = stream.poll();
            }
            return response;
        }
    }

    private static final class Observer implements Elections.Observer {
        final BlockingQueue<String> threads = new LinkedBlockingQueue<>();
        final CompletableFuture<Void> ended = new CompletableFuture<>();

        @Override
        public void onLeader(LeaderResponse response) {
            threads.add(Thread.currentThread().getName());
        }

        @Override
        public void onEnd(Throwable cause) {
            ended.completeExceptionally(cause);
        }
    }

    @Test
    void aCallbackMayWaitForAWrite(@TempDir Path directory) {
        try (EmbeddedMember member = EmbeddedMember.on(directory).start()) {
            for (int i = 0; i < 20; i++) {
                member.kv()
                        .put(PUT)
                        .thenApply(done -> member.kv().put(PUT).join())
                        .join();
            }
            assertThat(member.kv()
                            .range(RangeRequest.of(NAME))
                            .join()
                            .kvs()
                            .get(0)
                            .version())
                    .isEqualTo(40);
        }
    }

    @Test
    void workUnderALockDelaysNoWatch() throws InterruptedException {
        CompletableFuture<Void> finish = new CompletableFuture<>();
        try (EmbeddedMember member = EmbeddedMember.inMemory().start()) {
            LockResponse first = member.locks().lock(NAME, lease(member)).join();
            Semaphore working = new Semaphore(0);
            CompletableFuture<Void> work = member.locks()
                    .lock(NAME, lease(member))
                    .thenRun(() -> {
                        working.release();
                        finish.join();
                    });
            member.locks().unlock(first.key());
            working.acquire();
            Reader reader = new Reader(member);
            reader.stream.create(WatchCreateRequest.of(KeyRange.single(NAME)));
            assertThat(reader.next().created()).isTrue();
            member.kv().put(PUT).join();
            assertThat(reader.next().events()).hasSize(1);
            finish.complete(null);
            work.join();
        } finally {
            finish.complete(null);
        }
    }

    @Test
    void subscriptionsAreCalledOnDaemonThreadsOfTheirOwn() throws InterruptedException {
        try (EmbeddedMember member = EmbeddedMember.inMemory().start()) {
            Observer observer = new Observer();
            member.elections().observe(NAME, observer);
            member.elections().campaign(NAME, lease(member), NAME).join();
            assertThat(observer.threads.take()).isEqualTo("quorate-callback");

            CompletableFuture<Thread> signalled = new CompletableFuture<>();
            member.as("user")
                    .watches()
                    .open(() -> signalled.complete(Thread.currentThread()))
                    .create(WatchCreateRequest.of(KeyRange.single(NAME)));
            assertThat(signalled.join().getName()).isEqualTo("quorate-callback");
            assertThat(signalled.join().isDaemon()).isTrue();
        }
    }

    @Test
    void aWaiterThatTimesOutLeavesTheQueue() {
        try (EmbeddedMember member = EmbeddedMember.inMemory().start()) {
            LockResponse first = member.locks().lock(NAME, lease(member)).join();
            assertThatThrownBy(() -> member.locks()
                            .lock(NAME, lease(member))
                            .orTimeout(20, TimeUnit.MILLISECONDS)
                            .join())
                    .isInstanceOf(CompletionException.class);
            member.locks().unlock(first.key()).join();
            assertThat(member.locks().lock(NAME, lease(member)).join().key()).isNotEqualTo(first.key());
        }
    }

    @Test
    void closeEndsWhatWaits() {
        EmbeddedMember member = EmbeddedMember.inMemory().start();
        member.locks().lock(NAME, lease(member)).join();
        Future<?> lock = member.locks().lock(NAME, lease(member));
        Future<?> campaign = member.as("user").elections().campaign(NAME, lease(member), NAME);
        Observer observer = new Observer();
        member.elections().observe(NAME, observer);
        RangeStream range = member.kv().rangeStream(RangeRequest.of(NAME)).join();
        Reader idle = new Reader(member);
        Reader watching = new Reader(member);
        watching.stream.create(WatchCreateRequest.of(KeyRange.single(NAME)));
        long id = watching.next().watchId();
        watching.stream.create(WatchCreateRequest.of(KeyRange.single(NAME)));

        member.close();

        assertStopped("lock", lock);
        assertStopped("campaign", campaign);
        assertStopped("observe", observer.ended);
        assertThatThrownBy(range::next).matches(GuestTest::isStopped);
        idle.signals.acquireUninterruptibly();
        List<WatchResponse> ends = List.of(watching.next(), watching.next(), idle.next());
        assertThat(ends).extracting(WatchResponse::watchId).containsExactly(id, -1L, -1L);
        assertThat(ends).extracting(WatchResponse::created).containsExactly(false, true, false);
        assertThat(ends).allMatch(end -> end.canceled() && end.cancelReason().equals(EtcdError.STOPPED.text()));
        assertThat(watching.stream.poll()).isNull();
    }

    @Test
    void everyCallAfterCloseEndsWithServerStopped() throws ReflectiveOperationException {
        EmbeddedMember member = EmbeddedMember.inMemory().start();
        member.close();
        assertEveryCallIsStopped(member);
    }

    static void assertEveryCallIsStopped(EmbeddedMember member) throws ReflectiveOperationException {
        int calls = 0;
        for (Services services : List.of(member.services(), member.as("user"))) {
            assertStopped("memberReports", services.memberReports());
            for (Method getter : Services.class.getMethods()) {
                for (Method method : getter.getReturnType().getMethods()) {
                    if (getter.getParameterCount() == 0
                            && getter.getReturnType().isInterface()
                            && method.getReturnType() == CompletableFuture.class) {
                        Object[] defaults = Arrays.stream(method.getParameterTypes())
                                .map(type -> Array.get(Array.newInstance(type, 1), 0))
                                .toArray();
                        assertStopped(method.toString(), (Future<?>) method.invoke(getter.invoke(services), defaults));
                        calls++;
                    }
                }
            }
        }
        assertThat(calls).isGreaterThan(100);
        Observer observer = new Observer();
        member.elections().observe(NAME, observer);
        assertStopped("observe", observer.ended);
        Reader reader = new Reader(member);
        assertThat(reader.next().cancelReason()).isEqualTo(EtcdError.STOPPED.text());
        reader.stream.create(WatchCreateRequest.of(KeyRange.single(NAME)));
        assertThat(reader.next()).matches(end -> end.created() && end.canceled());
        assertThat(member.services().health().hasLeader()).isFalse();
    }

    @Test
    void findsItsEngineFromAThreadWithAnotherClassLoader() {
        Thread thread = Thread.currentThread();
        ClassLoader usual = thread.getContextClassLoader();
        thread.setContextClassLoader(ClassLoader.getPlatformClassLoader());
        try (EmbeddedMember member = EmbeddedMember.inMemory().start()) {
            assertThat(member.kv().put(PUT).join().header().revision()).isEqualTo(2);
        } finally {
            thread.setContextClassLoader(usual);
        }
    }

    @Test
    void namesThisJvmAsTheUserOfADirectory(@TempDir Path directory) {
        try (EmbeddedMember member = EmbeddedMember.on(directory).start()) {
            assertThatThrownBy(() -> EmbeddedMember.on(directory).start()).hasMessageContaining("This JVM");
            member.kv().put(PUT).join();
        }
    }
}
