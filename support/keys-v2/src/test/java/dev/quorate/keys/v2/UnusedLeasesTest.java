/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Delegate;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.server.embed.EmbeddedMember;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * The revocation of leases that writes have made unused. Lookups and revocations of leases are held back until
 * {@link #settle}, so each test also shows that no answer waits for them.
 */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class UnusedLeasesTest {
    private static final long HOUR = 3600;
    private static final Content VALUE = new Content(Bytes.utf8("v"), false, HOUR, false);
    private static final Content REFRESH = new Content(Bytes.EMPTY, false, HOUR, true);
    private static final Condition SAME = new Condition(VALUE.value(), 0);

    private final EmbeddedMember member = EmbeddedMember.inMemory().start();
    private final Delegate store = ((Delegate.Source) member.services()).delegateOf(Caller.TRUSTED);
    private final AtomicLong clock = new AtomicLong(1_700_000_000_000L);
    private final Queue<Callable<?>> heldCalls = new ConcurrentLinkedQueue<>();
    private final List<Object> revoked = new ArrayList<>();
    private volatile String timingOut = "";
    private final KeySpaceState state = new KeySpaceState(clock::get, new MemoryShare(1 << 30));
    private final KeySpace keys = new KeySpace(intercepted(), state);

    @AfterEach
    void stop() {
        member.close();
    }

    private Delegate intercepted() {
        ClassLoader loader = Delegate.class.getClassLoader();
        Object leases = Proxy.newProxyInstance(loader, new Class<?>[] {Leases.class}, (proxy, method, arguments) -> {
            if (method.getName().equals("grant")) {
                return method.invoke(store.leases(), arguments);
            }
            CompletableFuture<Object> result = new CompletableFuture<>();
            heldCalls.add(() -> {
                if (method.getName().equals("revoke")) {
                    revoked.add(arguments[0]);
                }
                return method.getName().equals(timingOut)
                        ? result.completeExceptionally(EtcdError.TIMEOUT.exception())
                        : result.complete(((CompletableFuture<?>) method.invoke(store.leases(), arguments)).join());
            });
            return result;
        });
        return (Delegate) Proxy.newProxyInstance(
                loader, new Class<?>[] {Delegate.class}, (proxy, method, arguments) -> {
                    Object result = method.getName().equals("leases") ? leases : method.invoke(store, arguments);
                    return method.getName().equals(timingOut)
                            ? ((CompletableFuture<?>) result).thenApply(applied -> {
                                throw EtcdError.TIMEOUT.exception();
                            })
                            : result;
                });
    }

    private void settle() throws Exception {
        while (!heldCalls.isEmpty()) {
            heldCalls.remove().call();
        }
    }

    private List<KeyValue> stored(String prefix) {
        return member.kv()
                .range(RangeRequest.of(KeyRange.prefix(Bytes.utf8(prefix))))
                .join()
                .kvs();
    }

    private void attach(String key, long lease) {
        member.kv()
                .put(PutRequest.of(Bytes.utf8(key), Bytes.EMPTY).withLease(lease))
                .join();
    }

    /** Also checks that the revocations change no key, and that none is repeated. */
    private void assertLeavesOnlyUsedLeases() throws Exception {
        List<KeyValue> before = List.copyOf(stored(""));
        settle();
        assertThat(List.copyOf(stored(""))).isEqualTo(before);
        assertThat(revoked).doesNotHaveDuplicates();
        assertThat(member.leases().leases().join().ids())
                .containsExactlyInAnyOrderElementsOf(before.stream()
                        .map(KeyValue::lease)
                        .filter(lease -> lease != 0)
                        .distinct()
                        .toList());
    }

    private List<Function<String, CompletableFuture<KeyEvent>>> rewrites() {
        return List.of(
                path -> keys.set(path, VALUE),
                path -> keys.set(path, REFRESH),
                path -> keys.set(path, Content.of(VALUE.value())),
                path -> keys.update(path, VALUE),
                path -> keys.compareAndSwap(path, SAME, VALUE),
                path -> keys.compareAndSwap(path, SAME, REFRESH));
    }

    @Test
    void revokesAfterEachPairOfWrites() throws Exception {
        List<Function<String, CompletableFuture<KeyEvent>>> last = new ArrayList<>(rewrites());
        last.add(path -> keys.delete(path, false, false));
        last.add(path -> keys.compareAndDelete(path, SAME));
        last.add(path -> keys.set(path, new Content(Bytes.EMPTY, true, null, false)));
        int files = 0;
        for (var first : rewrites()) {
            for (var second : last) {
                String path = "/d/" + files++;
                keys.set(path, VALUE).join();
                first.apply(path).join();
                second.apply(path).join();
                assertLeavesOnlyUsedLeases();
            }
        }
    }

    @Test
    void revokesEachLeaseOnceWithConcurrentWriters() throws Exception {
        keys.set("/a", VALUE).join();
        List<CompletableFuture<KeyEvent>> writes = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            rewrites().forEach(write -> writes.add(write.apply("/a")));
        }
        writes.forEach(CompletableFuture::join);

        assertLeavesOnlyUsedLeases();
    }

    /** Each write gets the lowest free id, so a second revocation of an id would hit the lease of another write. */
    @Test
    @Tag("slow")
    void deletesNoKeyIfRevokedIdsAreGrantedAgain() throws Exception {
        Random random = new Random(1);
        List<Function<String, CompletableFuture<KeyEvent>>> writes = new ArrayList<>(rewrites());
        writes.add(path -> keys.create(path, VALUE));
        writes.add(path -> keys.createInOrder("/d", VALUE));
        writes.add(path -> keys.delete(path, true, true));
        writes.add(path -> keys.compareAndDelete(path, SAME));
        writes.add(path -> keys.set(path, new Content(Bytes.EMPTY, true, HOUR, false)));
        List<String> paths = List.of("/a", "/b", "/d", "/d/a", "/d/b");
        for (int i = 0; i < 500; i++) {
            state.leaseCounter.set(0);
            Throwable failure = writes.get(random.nextInt(writes.size()))
                    .apply(paths.get(random.nextInt(paths.size())))
                    .handle((event, thrown) -> thrown)
                    .join();
            if (failure != null) {
                assertThat(failure).hasCauseInstanceOf(KeyException.class);
            }
            List<KeyValue> before = List.copyOf(stored(""));
            List<Callable<?>> due = new ArrayList<>(heldCalls);
            due.removeIf(call -> random.nextInt(4) > 0);
            heldCalls.removeAll(due);
            for (Callable<?> call : due) {
                call.call();
            }
            assertThat(List.copyOf(stored(""))).isEqualTo(before);
        }
        assertThat(revoked.stream().distinct().count()).isLessThan(revoked.size());
    }

    @Test
    void keepsALeaseThatHasAnotherKey() throws Exception {
        keys.set("/a", VALUE).join();
        attach("other", stored("/a").get(0).lease());
        keys.delete("/a", false, false).join();
        settle();

        assertThat(stored("other")).hasSize(1);
    }

    @Test
    void keepsLeasesOfV3ClientsAndOfDirectories() throws Exception {
        long farFromExpiry = Long.MAX_VALUE;
        attach(
                "/v3",
                member.leases()
                        .grant(new LeaseGrantRequest(HOUR, farFromExpiry))
                        .join()
                        .id());
        keys.delete("/v3", false, false).join();
        keys.set("/d", new Content(Bytes.EMPTY, true, HOUR, false)).join();
        keys.set("/d/inherits", Content.of(Bytes.EMPTY)).join();
        keys.set("/d/own", VALUE).join();
        keys.delete("/d/inherits", false, false).join();
        keys.delete("/d", true, true).join();
        settle();

        assertThat(member.leases().leases().join().ids()).hasSize(3);
    }

    @Test
    void keepsALeaseThatExpiresWithinAMinute() throws Exception {
        keys.set("/a", new Content(Bytes.EMPTY, false, 60L, false)).join();
        keys.set("/a", new Content(Bytes.EMPTY, false, 60L, false)).join();
        assertThat(heldCalls).isEmpty();

        clock.addAndGet(-HOUR * 1000); // the leader's TTL counts too
        keys.delete("/a", false, false).join();
        settle();

        assertThat(revoked).isEmpty();
    }

    @Test
    void revokesNothingAfterAnUnknownOutcome() {
        keys.set("/a", VALUE).join();
        timingOut = "txn";

        assertThatThrownBy(keys.set("/a", VALUE)::join).hasMessageContaining("timed out");
        assertThat(heldCalls).isEmpty();
    }

    @Test
    void triesOnlyOnce() throws Exception {
        keys.set("/a", VALUE).join();
        for (String call : List.of("timeToLive", "revoke")) {
            timingOut = call;
            keys.set("/a", VALUE).join();
            settle();
        }

        assertThat(revoked).hasSize(1);
    }
}
