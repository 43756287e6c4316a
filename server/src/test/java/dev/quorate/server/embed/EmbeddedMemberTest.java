/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.embed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Elections;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.HashKvResponse;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.LeaderResponse;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.LockResponse;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.server.boot.BootException;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses the API for embedding programs, with the real log and storage engine. */
class EmbeddedMemberTest {
    private static Bytes utf8(String text) {
        return Bytes.utf8(text);
    }

    @Test
    void runsTheExampleOfTheReadme() {
        try (EmbeddedMember member = EmbeddedMember.inMemory().start()) {
            Bytes key = Bytes.utf8("greeting");
            member.kv().put(PutRequest.of(key, Bytes.utf8("hello"))).join();
            KeyValue stored =
                    member.kv().range(RangeRequest.of(key)).join().kvs().get(0);
            assertThat(stored.value().toUtf8()).isEqualTo("hello");
            assertThat(member.clientUrls()).isEmpty();
        }
    }

    @Test
    @Tag("slow")
    void restoresAllDataAfterARestart(@TempDir Path directory) {
        HashKvResponse before;
        try (EmbeddedMember member = EmbeddedMember.on(directory).start()) {
            for (int i = 0; i < 300; i++) {
                member.kv()
                        .put(PutRequest.of(utf8("key" + i % 70), utf8("value" + i)))
                        .join();
            }
            member.kv().compact(new CompactionRequest(100, true)).join();
            member.leases().grant(new LeaseGrantRequest(600, 77)).join();
            member.kv()
                    .put(PutRequest.of(utf8("leased"), utf8("x")).withLease(77))
                    .join();
            before = member.maintenance().hashKv(0).join();
        }
        try (EmbeddedMember member = EmbeddedMember.on(directory).start()) {
            // The first request: leases are served as soon as the member is ready.
            assertThat(member.leases().keepAlive(77).join().ttlSeconds()).isEqualTo(600);
            HashKvResponse after = member.maintenance().hashKv(0).join();
            assertThat(after.hash()).isEqualTo(before.hash());
            assertThat(after.hashRevision()).isEqualTo(before.hashRevision());
            assertThat(after.compactRevision()).isEqualTo(before.compactRevision());
            assertThat(member.leases().timeToLive(77, true).join().keys()).containsExactly(utf8("leased"));
            assertThat(after.header().raftTerm()).isGreaterThan(before.header().raftTerm());
            assertThat(member.kv()
                            .put(PutRequest.of(utf8("more"), utf8("x")))
                            .join()
                            .header()
                            .revision())
                    .isEqualTo(before.hashRevision() + 1);
        }
    }

    @Test
    void refusesADirectoryThatIsInUse(@TempDir Path directory) {
        try (EmbeddedMember member = EmbeddedMember.on(directory).start()) {
            assertThatThrownBy(() -> EmbeddedMember.on(directory).start())
                    .isInstanceOf(BootException.class)
                    .hasMessageContaining("in use");
            assertThat(member.kv().range(RangeRequest.of(utf8("a"))).join().count())
                    .isZero();
        }
    }

    @Test
    void listsTheAvailableEngines() {
        assertThatThrownBy(() -> EmbeddedMember.inMemory().storage("bolt").start())
                .isInstanceOf(BootException.class)
                .hasMessageContaining("h2, memory");
    }

    @Test
    void refusesADirectoryOfAnotherEngine(@TempDir Path directory) {
        EmbeddedMember.on(directory).start().close();
        assertThatThrownBy(() -> EmbeddedMember.on(directory).storage("memory").start())
                .isInstanceOf(BootException.class)
                .hasMessageContaining("holds a member");
    }

    @Test
    void raisesTheAlarmWhenTheStoreIsFull() {
        try (EmbeddedMember member =
                EmbeddedMember.inMemory().quotaBytes(100_000).start()) {
            Bytes value = Bytes.wrap(new byte[10_000]);
            assertThatThrownBy(() -> {
                        for (int i = 0; i < 100; i++) {
                            member.kv()
                                    .put(PutRequest.of(utf8("big" + i), value))
                                    .join();
                        }
                    })
                    .isInstanceOf(CompletionException.class)
                    .hasMessageContaining(EtcdError.NO_SPACE.text());
            assertThat(member.maintenance().status().join().errors()).hasSize(1);
            assertThat(member.services().health().health(false, Set.of()).join())
                    .isEqualTo("ALARM NOSPACE");
        }
    }

    @Test
    void namesTheMissingSnapshotModule() {
        try (EmbeddedMember member = EmbeddedMember.inMemory().start()) {
            assertThatThrownBy(() -> member.maintenance().snapshot().join())
                    .hasCauseInstanceOf(UnsupportedOperationException.class)
                    .hasMessageContaining("quorate-storage-bbolt");
        }
    }

    @Test
    void passesALockToTheNextWaiter() {
        try (EmbeddedMember member = EmbeddedMember.inMemory().start()) {
            LockResponse first = member.locks().lock(utf8("l"), 0).join();
            CompletableFuture<LockResponse> second = member.locks().lock(utf8("l"), 0);
            assertThat(second).isNotDone();
            member.locks().unlock(first.key()).join();
            LockResponse taken = second.join();
            assertThat(taken.key()).isNotEqualTo(first.key());
            assertThat(member.kv()
                            .range(RangeRequest.of(KeyRange.prefix(utf8("l/"))))
                            .join()
                            .count())
                    .isEqualTo(1);
        }
    }

    @Test
    void removesCancelledRequestsFromTheQueue() {
        try (EmbeddedMember member = EmbeddedMember.inMemory().start()) {
            LockResponse first = member.locks().lock(utf8("l"), 0).join();
            CompletableFuture<LockResponse> second = member.locks().lock(utf8("l"), 0);
            CompletableFuture<LockResponse> third = member.locks().lock(utf8("l"), 0);
            second.cancel(false);
            member.locks().unlock(first.key()).join();
            assertThat(third.join().key()).isNotEqualTo(first.key());
        }
    }

    @Test
    void closesOnlyTheStreamWhoseCallbackThrows() throws InterruptedException {
        try (EmbeddedMember member = EmbeddedMember.inMemory().start()) {
            CountDownLatch thrown = new CountDownLatch(1);
            WatchStream failing = member.watches().open(() -> {
                thrown.countDown();
                throw new IllegalStateException("planted");
            });
            failing.create(WatchCreateRequest.of(KeyRange.single(utf8("a"))));
            thrown.await();
            LockResponse first = member.locks().lock(utf8("l"), 0).join();
            CompletableFuture<LockResponse> second = member.locks().lock(utf8("l"), 0);
            member.locks().unlock(first.key()).join();
            assertThat(second.join().key()).isNotEqualTo(first.key()); // watches still work
            assertThat(member.failure().toCompletableFuture()).isNotDone();
        }
    }

    @Test
    void endsAnObservationWhoseObserverThrows() {
        try (EmbeddedMember member = EmbeddedMember.inMemory().start()) {
            CompletableFuture<Throwable> end = new CompletableFuture<>();
            IllegalStateException planted = new IllegalStateException("planted");
            member.elections().campaign(utf8("e"), 0, utf8("x")).join();
            member.elections().observe(utf8("e"), new Elections.Observer() {
                @Override
                public void onLeader(LeaderResponse response) {
                    throw planted;
                }

                @Override
                public void onEnd(Throwable cause) {
                    end.complete(cause);
                }
            });
            assertThat(end.join()).isSameAs(planted);
        }
    }

    @Test
    void reportsItsFailureAndClosesItself() {
        EmbeddedMember member = EmbeddedMember.inMemory().start();
        CompletableFuture<Throwable> failure = member.failure()
                .thenApply(cause -> {
                    member.close(); // allowed, and waits until the member is closed
                    return cause;
                })
                .toCompletableFuture();
        AssertionError planted = new AssertionError("planted");
        member.watches()
                .open(() -> {
                    throw planted;
                })
                .create(WatchCreateRequest.of(KeyRange.single(utf8("a"))));
        assertThat(failure.join()).isSameAs(planted);
        assertThatThrownBy(() -> member.kv()
                        .deleteRange(DeleteRangeRequest.of(KeyRange.single(utf8("a"))))
                        .join())
                .hasMessageContaining(EtcdError.STOPPED.text());
    }
}
