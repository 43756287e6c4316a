/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Delegate;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.server.embed.EmbeddedMember;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * The rules of the key space that concern v3 clients, concurrency and watches. V2ApiIT compares the remaining ones with
 * etcd.
 */
@Timeout(120)
class KeySpaceTest {
    private final EmbeddedMember member = EmbeddedMember.inMemory().start();
    private final AtomicLong clock = new AtomicLong(1_700_000_000_000L);
    private final Delegate store = ((Delegate.Source) member.services()).delegateOf(Caller.TRUSTED);
    private final KeySpace keys = new KeySpace(store, new KeySpaceState(clock::get, new MemoryShare(1 << 30)));

    @AfterEach
    void stop() {
        member.close();
    }

    private static Content text(String value) {
        return Content.of(Bytes.utf8(value));
    }

    private static Content withTtl(String value, long seconds) {
        return new Content(Bytes.utf8(value), false, seconds, false);
    }

    private static Content directory(@Nullable Long ttl) {
        return new Content(Bytes.EMPTY, true, ttl, false);
    }

    private void put(String key, String value) {
        member.kv().put(PutRequest.of(Bytes.utf8(key), Bytes.utf8(value))).join();
    }

    private List<String> storedKeys(String prefix) {
        return member.kv().range(RangeRequest.of(KeyRange.prefix(Bytes.utf8(prefix)))).join().kvs().stream()
                .map(key -> key.key().toUtf8())
                .toList();
    }

    private Node get(String path) {
        return keys.get(path, true, true).join().node();
    }

    private static Bytes valueOf(Node node) {
        return Objects.requireNonNull(node.value());
    }

    private long expirationMillis(String path) {
        return Objects.requireNonNull(get(path).expiration()).toEpochMilli();
    }

    private static List<String> tree(Node node) {
        List<String> paths = new ArrayList<>();
        for (Node child : node.nodes()) {
            paths.add(child.key() + (child.directory() ? "/" : ""));
            paths.addAll(tree(child));
        }
        return paths;
    }

    private static void assertFails(CompletableFuture<?> request, KeyError error) {
        assertThatThrownBy(request::join)
                .isInstanceOf(CompletionException.class)
                .cause()
                .isInstanceOfSatisfying(
                        KeyException.class,
                        failure -> assertThat(failure.error()).isEqualTo(error));
    }

    @Test
    void storesFilesUnderTheSameKeysAsV3() {
        keys.set("/a/b", text("from v2")).join();
        put("/a/c/d", "from v3");

        assertThat(storedKeys("/")).containsExactly("/a/b", "/a/c/d");
        assertThat(tree(get("/"))).containsExactly("/a/", "/a/b", "/a/c/", "/a/c/d");
        assertThat(get("/a/c/d").value()).isEqualTo(Bytes.utf8("from v3"));
    }

    @Test
    void hidesKeysThatHaveNoPath() {
        put("no slash", "");
        put("/a//b", "");
        put("/a/", "");
        put("/a/./c", "");
        put("/a/d", "");

        assertThat(tree(get("/"))).containsExactly("/a/", "/a/d");
    }

    @Test
    void showsFileAndDirectoryWithTheSamePath() {
        put("/a", "file");
        put("/a/b", "below");

        assertThat(tree(get("/"))).containsExactly("/a", "/a/", "/a/b");
        assertThat(get("/a").value()).isEqualTo(Bytes.utf8("file"));
        keys.set("/a/c", text("")).join();
        keys.delete("/a", false, false).join();
        assertThat(tree(get("/a"))).containsExactly("/a/b", "/a/c");
    }

    @Test
    void keepsDirectoryWhoseFilesWereDeletedByV3() {
        keys.set("/a/b", text("")).join();
        member.kv()
                .deleteRange(DeleteRangeRequest.of(KeyRange.prefix(Bytes.utf8("/a/"))))
                .join();

        assertThat(get("/a").directory()).isTrue();
        assertThat(keys.delete("/a", true, false).join().action()).isEqualTo(Action.DELETE);
        assertFails(keys.get("/a", false, true), KeyError.KEY_NOT_FOUND);
    }

    @Test
    void leavesNoMetadataOfDeletedNodes() {
        keys.set("/a/b", text("1")).join();
        keys.set("/a/b", text("2")).join();
        keys.delete("/a", false, true).join();

        assertThat(storedKeys("")).containsExactly("_v2");
    }

    @Test
    @Tag("slow")
    void listsOneLevelWithoutReadingAllBelow() {
        for (int i = 0; i < 1200; i++) {
            put("/a/many/" + i, "");
        }
        put("/a/z", "last");

        assertThat(tree(keys.get("/a", false, true).join().node())).containsExactly("/a/many/", "/a/z");
        assertThat(tree(get("/a"))).hasSize(1202);
    }

    @Test
    void countsWithoutLossWhenManyClientsCompareAndSwap() {
        keys.set("/n", text("0")).join();
        List<CompletableFuture<Void>> writers = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            writers.add(increment(5));
        }
        CompletableFuture.allOf(writers.toArray(CompletableFuture<?>[]::new)).join();

        assertThat(get("/n").value()).isEqualTo(Bytes.utf8("100"));
    }

    private CompletableFuture<Void> increment(int times) {
        if (times == 0) {
            return CompletableFuture.completedFuture(null);
        }
        return keys.get("/n", false, true).thenCompose(read -> {
            int next = Integer.parseInt(valueOf(read.node()).toUtf8()) + 1;
            return keys.compareAndSwap(
                            "/n", new Condition(Bytes.EMPTY, read.node().modifiedIndex()), text(String.valueOf(next)))
                    .handle((done, failure) -> increment(failure == null ? times - 1 : times))
                    .thenCompose(rest -> rest);
        });
    }

    @Test
    void createsInOrderWithManyClients() {
        List<CompletableFuture<KeyEvent>> created = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            created.add(keys.createInOrder("/q", text(String.valueOf(i))));
        }
        created.forEach(CompletableFuture::join);

        List<Node> queue = get("/q").nodes();
        assertThat(queue).hasSize(200);
        assertThat(queue).extracting(Node::createdIndex).isSorted();
    }

    @Test
    void namesNodesByTheirIndexWithoutOtherWriters() {
        keys.set("/q/10.0.0.1", text("")).join();
        assertFails(keys.createInOrder("/q/10.0.0.1", text("")), KeyError.NOT_A_DIRECTORY);
        Node node = keys.createInOrder("/q", text("")).join().node();

        assertThat(node.key()).isEqualTo(String.format("/q/%020d", node.createdIndex()));
    }

    @Test
    void createsOnlyOneOfManyNodesWithTheSamePath() {
        List<CompletableFuture<Boolean>> created = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            created.add(keys.create("/lock/x", i % 2 == 0 ? text("") : directory(null))
                    .handle((event, failure) -> failure == null));
        }

        assertThat(created.stream().filter(CompletableFuture::join)).hasSize(1);
    }

    @Test
    void deletesFilesOfDirectoryWithItsLease() {
        keys.set("/d", directory(100L)).join();
        keys.set("/d/x/y", text("")).join();
        KeyValue file = member.kv()
                .range(RangeRequest.of(Bytes.utf8("/d/x/y")))
                .join()
                .kvs()
                .get(0);
        assertThat(get("/d/x/y").expiration()).isNull();

        member.leases().revoke(file.lease()).join();

        assertFails(keys.get("/d", false, true), KeyError.KEY_NOT_FOUND);
        assertThat(keys.watch("/d", false, file.modRevision())
                        .join()
                        .next()
                        .join()
                        .action())
                .isEqualTo(Action.EXPIRE);
    }

    @Test
    void startsAWatchWithoutAnIndexAfterTheWritesThatItsInstanceHasMissed() {
        Delegate lagging = (Delegate) Proxy.newProxyInstance(
                Delegate.class.getClassLoader(), new Class<?>[] {Delegate.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("whenCurrent")) {
                        put("/k", "earlier");
                    }
                    return method.invoke(store, arguments);
                });
        KeySpace behind = new KeySpace(lagging, new KeySpaceState(clock::get, new MemoryShare(1 << 30)));
        try (NodeWatch watch = behind.watch("/k", false, 0).join()) {
            assertThat(get("/k").modifiedIndex()).isEqualTo(watch.index());
            put("/k", "later");
            assertThat(valueOf(watch.next().join().node())).isEqualTo(Bytes.utf8("later"));
        }
    }

    /** Fills a directory with a TTL, ends the TTL, and returns the revision of the expiry. */
    private long expireDirectoryWithLongerLivedNodes() {
        keys.set("/svc/web", directory(30L)).join();
        keys.set("/svc/web/plain", directory(null)).join();
        keys.set("/svc/web/1", text("")).join();
        keys.set("/svc/web/2", withTtl("", 500)).join();
        keys.set("/svc/web/sub", directory(500L)).join();
        keys.set("/svc/web/sub/3", text("")).join();
        keys.set("/svc/other", withTtl("", 500)).join();
        long lease = member.kv()
                .range(RangeRequest.of(Bytes.utf8("/svc/web/1")))
                .join()
                .kvs()
                .get(0)
                .lease();
        return member.leases().revoke(lease).join().header().revision();
    }

    @Test
    void deletesNodesWithTheirOwnTtlWhenTheirDirectoryExpires() {
        KeySpace.watchDirectories(store);
        long expiry = expireDirectoryWithLongerLivedNodes();

        try (NodeWatch watch = keys.watch("/svc/web/2", false, expiry).join()) {
            assertThat(watch.next().join().action()).isEqualTo(Action.EXPIRE);
        }
        assertThat(tree(get("/svc"))).containsExactly("/svc/other");
    }

    @Test
    @Tag("slow")
    void aFirstTtlDoesNotRenewTheDirectoryAbove() {
        keys.set("/outer", directory(1000L)).join();
        keys.set("/outer/inner/a", text("")).join();
        long outer = member.leases().leases().join().ids().getFirst();
        LongSupplier left =
                () -> member.leases().timeToLive(outer, false).join().ttlSeconds();
        Conditions.await("a shorter remaining TTL", () -> left.getAsLong() <= 998);

        keys.update("/outer/inner", directory(500L)).join();

        assertThat(left.getAsLong()).isLessThanOrEqualTo(998);
    }

    @Test
    void keepsTheDirectoriesAboveWhenADirectoryReplacesAKeyOfV3() {
        put("/a/b/c", "");
        keys.set("/a/b/c", directory(null)).join();

        assertThat(get("/a/b").directory()).isTrue();
        keys.delete("/a", true, true).join();
        assertFails(keys.get("/a/b/c", false, false), KeyError.KEY_NOT_FOUND);
    }

    @Test
    void completesAnExpiryThatPrecedesTheStart() {
        long expiry = expireDirectoryWithLongerLivedNodes();
        keys.set("/svc/web/new", withTtl("", 500)).join();
        try (NodeWatch watch = keys.watch("/svc/web/2", false, expiry + 1).join()) {
            KeySpace.watchDirectories(store);
            assertThat(watch.next().orTimeout(30, TimeUnit.SECONDS).join().action())
                    .isEqualTo(Action.EXPIRE);
        }
        assertThat(tree(get("/svc"))).contains("/svc/web/new").doesNotContain("/svc/web/2", "/svc/web/sub/3");
    }

    @Test
    void reportsExpiryOfDirectoryOnceToWatchersAboveAndBelow() {
        long expiry = expireDirectoryWithLongerLivedNodes();
        try (NodeWatch above = keys.watch("/svc", true, expiry).join()) {
            assertThat(above.next().join().node().key()).isEqualTo("/svc/web");
            assertFails(keys.get("/svc/web", false, false), KeyError.KEY_NOT_FOUND);
            put("/svc/next", "");
            assertThat(above.next().join().node().key()).isEqualTo("/svc/next");
        }
        for (String below : List.of("", "/plain", "/1", "/2", "/sub", "/sub/3")) {
            try (NodeWatch watch = keys.watch("/svc/web" + below, false, expiry).join()) {
                KeyEvent event = watch.next().join();
                assertThat(event.action()).as(below).isEqualTo(Action.EXPIRE);
                assertThat(event.node().key()).as(below).isEqualTo("/svc/web");
            }
        }
    }

    private static KeyEvent next(NodeWatch watch) {
        return watch.next().orTimeout(30, TimeUnit.SECONDS).join();
    }

    @Test
    void reportsOnlyPastDeletionsOfAParentToWatchersOfAMissingNode() {
        long first = keys.set("/net/subnets/a", text("")).join().index();
        long deletion = keys.delete("/net/subnets", true, true).join().index();
        try (NodeWatch watch = keys.watch("/net/subnets/none", false, first).join()) {
            keys.set("/net/subnets/b", text("")).join();
            keys.delete("/net", true, true).join();
            long creation = keys.set("/net/subnets/none", text("")).join().index();

            KeyEvent event = next(watch);
            assertThat(List.of(event.action(), event.node().key(), event.index()))
                    .containsExactly(Action.DELETE, "/net/subnets", deletion);
            assertThat(next(watch).index()).isEqualTo(creation);
        }
    }

    @Test
    void reportsThePastExpiryOfAParentOnce() {
        long expiry = expireDirectoryWithLongerLivedNodes();
        for (String below : List.of("/none", "/sub/none", "/2", "/sub/3")) {
            String path = "/svc/web" + below;
            try (NodeWatch watch = keys.watch("/svc", true, expiry).join()) {
                next(watch); // completes the expiry
            }
            try (NodeWatch watch = keys.watch(path, false, expiry).join()) {
                assertThat(next(watch).action()).as(below).isEqualTo(Action.EXPIRE);
                long creation = keys.set(path, text("")).join().index();
                assertThat(next(watch).index()).as(below).isEqualTo(creation);
            }
        }
    }

    @Test
    void movesFilesToNewLeaseOfDirectory() {
        keys.set("/d/x", text("")).join();
        keys.update("/d", directory(100L)).join();
        long first = get("/d/x").modifiedIndex();
        clock.addAndGet(50_000);
        keys.update("/d", directory(100L)).join();
        assertThat(get("/d/x").modifiedIndex()).as("renewal").isEqualTo(first);
        assertThat(expirationMillis("/d")).isEqualTo(clock.get() + 100_000);
        keys.update("/d", directory(null)).join();
        keys.update("/d", directory(300L)).join();
        long lease = member.kv()
                .range(RangeRequest.of(Bytes.utf8("/d/x")))
                .join()
                .kvs()
                .get(0)
                .lease();

        assertThat(member.leases().timeToLive(lease, false).join().grantedTtlSeconds())
                .isEqualTo(300);
        keys.update("/d", directory(null)).join();
        assertThat(member.kv()
                        .range(RangeRequest.of(Bytes.utf8("/d/x")))
                        .join()
                        .kvs()
                        .get(0)
                        .lease())
                .isZero();
    }

    @Test
    void showsTtlOfV3Lease() {
        long lease = member.leases().grant(new LeaseGrantRequest(100, 0)).join().id();
        member.kv()
                .put(PutRequest.of(Bytes.utf8("/a"), Bytes.EMPTY).withLease(lease))
                .join();

        assertThat(expirationMillis("/a")).isBetween(clock.get() + 90_000, clock.get() + 100_000);
        assertThat(get("/").nodes().get(0).expiration()).isNotNull();
    }

    @Test
    void revokesLeaseOfFailedWrite() {
        keys.set("/a", text("1")).join();
        assertFails(
                keys.compareAndSwap("/a", new Condition(Bytes.utf8("2"), 0), withTtl("3", 100)),
                KeyError.COMPARE_FAILED);

        // The write does not wait for the revocation.
        Conditions.await(
                "the revocation", () -> member.leases().leases().join().ids().isEmpty());
    }

    @Test
    void reportsWritesOfV3Clients() {
        NodeWatch watch = keys.watch("/a", true, 0).join();
        CompletableFuture<KeyEvent> next = watch.next();
        assertThat(next).isNotDone();
        put("/other", "");
        put("/a/b", "1");
        KeyEvent created = next.join();
        put("/a/b", "2");
        KeyEvent changed = watch.next().join();
        member.kv()
                .deleteRange(DeleteRangeRequest.of(KeyRange.single(Bytes.utf8("/a/b"))))
                .join();
        KeyEvent deleted = watch.next().join();

        assertThat(List.of(created.action(), changed.action(), deleted.action()))
                .containsExactly(Action.SET, Action.SET, Action.DELETE);
        assertThat(created.prevNode()).isNull();
        assertThat(valueOf(Objects.requireNonNull(changed.prevNode()))).isEqualTo(Bytes.utf8("1"));
        watch.close();
    }

    @Test
    void reportsAllEventsInOrder() {
        long first = keys.set("/w/0", text("")).join().index();
        for (int i = 1; i < 300; i++) {
            if (i % 3 == 0) {
                keys.set("/w/" + i, directory(null)).join();
            } else {
                keys.set("/w/" + i, text("")).join();
            }
        }
        try (NodeWatch watch = keys.watch("/w", true, first).join()) {
            for (int i = 0; i < 300; i++) {
                KeyEvent event = watch.next().join();
                assertThat(event.node().key()).isEqualTo("/w/" + i);
                assertThat(event.node().modifiedIndex()).isEqualTo(first + i);
            }
        }
    }

    @Test
    void refusesPathsBeyondTheLimits() {
        for (String path : List.of("/a".repeat(20_000), "/" + "a".repeat(500_000) + "/b".repeat(30))) {
            assertFails(keys.get(path, false, false), KeyError.BEYOND_LIMIT);
            assertFails(keys.set(path, text("")), KeyError.BEYOND_LIMIT);
            assertFails(keys.createInOrder(path, text("")), KeyError.BEYOND_LIMIT);
            assertFails(keys.watch(path, true, 0), KeyError.BEYOND_LIMIT);
        }
        String deepest = "/a".repeat(42);
        keys.set(deepest, text("1")).join();
        assertThat(keys.set(deepest, text("2")).join().prevNode()).isNotNull();
    }

    @Test
    void hidesKeysBeyondTheLimitsFromListings() {
        put("/b".repeat(5000), "");
        put("_v2" + "/c".repeat(5000) + "/", "");
        put("/d", "");

        assertThat(tree(get("/"))).containsExactly("/d");
    }

    @Test
    void endsPagesAtTheirSize() {
        for (int i = 0; i < 8; i++) {
            put("/big/" + i, "x".repeat(600_000));
        }
        List<Integer> sizes = new ArrayList<>();
        new RangePager(store, NodePath.of("/big").filesBelow(), 0, page -> {
                    sizes.add(page.size());
                    return RangePager.NEXT;
                })
                .read()
                .join();

        assertThat(sizes).allMatch(size -> size <= 2);
        assertThat(sizes.stream().mapToInt(size -> size).sum()).isEqualTo(8);
    }

    @Test
    void sharesOneLimitBetweenListings() {
        KeySpaceState state = new KeySpaceState(clock::get, new MemoryShare(1_000_000));
        put("/a/x", "x".repeat(600_000));
        put("/b/x", "x".repeat(600_000));
        KeySpace first = new KeySpace(store, state);
        KeySpace second = new KeySpace(store, state);

        assertFails(first.get("/", true, false), KeyError.BEYOND_LIMIT);
        first.release();
        first.get("/a", true, false).join();
        assertThatThrownBy(second.get("/b", true, false)::join).hasMessageContaining("too many requests");
        assertThat(new KeySpace(store, state)
                        .get("/", false, false)
                        .join()
                        .node()
                        .nodes())
                .hasSize(2);
        first.release();
        second.release();
        assertThat(second.get("/b", true, false).join().node().nodes()).hasSize(1);
    }

    @Test
    void countsValueOnceForTheSizeOfARequest() {
        Content large = text("x".repeat(1_500_000));
        keys.set("/large", large).join();

        assertThat(keys.set("/large", large).join().node().value()).isEqualTo(large.value());
    }

    @Test
    void replacesFileThatHasKeysBelowIt() {
        put("/a", "old");
        put("/a/b", "below");

        assertThat(valueOf(Objects.requireNonNull(
                        keys.set("/a", text("new")).join().prevNode())))
                .isEqualTo(Bytes.utf8("old"));
    }

    @Test
    @Tag("slow")
    void skipsAnyNumberOfHiddenChanges() {
        long first = keys.set("/w/_hidden", text("")).join().index();
        List<CompletableFuture<?>> puts = new ArrayList<>();
        for (int i = 0; i < 3000; i++) {
            puts.add(member.kv().put(PutRequest.of(Bytes.utf8("/w/_hidden"), Bytes.EMPTY)));
        }
        puts.forEach(CompletableFuture::join);
        put("/w/shown", "");

        try (NodeWatch watch = keys.watch("/w", true, first).join()) {
            assertThat(watch.next().join().node().key()).isEqualTo("/w/shown");
        }
    }

    @Test
    void refusesCompactedIndex() {
        long first = keys.set("/a", text("1")).join().index();
        long last = keys.set("/a", text("2")).join().index();
        member.kv().compact(new CompactionRequest(last, true)).join();

        assertFails(keys.watch("/a", false, first), KeyError.HISTORY_CLEARED);
        assertThat(keys.watch("/a", false, last).join().next().join().index()).isEqualTo(last);
    }
}
