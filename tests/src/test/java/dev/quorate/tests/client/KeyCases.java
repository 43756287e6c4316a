/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.api.waiting.Conditions.await;
import static dev.quorate.tests.client.Results.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatNullPointerException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.CompactedException;
import dev.quorate.Entry;
import dev.quorate.Quorate;
import dev.quorate.QuorateException;
import dev.quorate.Txn;
import dev.quorate.View;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.RequestOp;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Keys, lists and transactions. */
abstract class KeyCases extends QuorateCases {
    KeyCases(QuorateContract target) {
        super(target);
    }

    @Test
    void storesReadsAndDeletes() {
        assertThat(store.get(key("a"))).isEmpty();
        long revision = store.put(key("a"), "grüß \uD83D\uDE00");
        Entry entry = another().get(key("a")).orElseThrow();
        assertThat(entry.key()).isEqualTo(key("a"));
        assertThat(entry.text()).isEqualTo("grüß \uD83D\uDE00");
        assertThat(entry.revision()).isEqualTo(revision);
        assertThat(store.delete(key("a"))).isTrue();
        assertThat(store.delete(key("a"))).isFalse();
        assertThat(store.get(key("a"))).isEmpty();
    }

    private long grantedSeconds(long lease) {
        return get(store.services().leases().timeToLive(lease, false)).grantedTtlSeconds();
    }

    @Test
    void aKeyWithATtlHasALeaseThatOutlivesItsClient() {
        Quorate client = another();
        long revision = client.namespace(prefix).put("a", "1", Duration.ofMillis(599_001));
        client.close();
        Bytes key = Bytes.utf8(key("a"));
        assertThat(store.get(key)).hasValue(new Entry(key, Bytes.utf8("1"), revision, revision, 1, leaseOf(key)));
        assertThat(grantedSeconds(leaseOf(key))).isEqualTo(600);
        store.put(key("a"), "2");
        assertThat(leaseOf(key)).isZero();
    }

    @Test
    void aPutWithATtlRevokesOnlyTheEmptyLeaseOfAnEarlierOne() {
        Duration hour = Duration.ofHours(1);
        Bytes key = Bytes.utf8(key("a"));
        long foreign = get(store.services().leases().grant(new LeaseGrantRequest(3600, 0)))
                .id();
        store.txn().then(Txn.put(key("a"), "0").withLease(foreign)).commit();
        store.put(key("a"), "1", hour);
        store.txn().then(Txn.put(key("b"), "shares").withLease(leaseOf(key))).commit();
        store.put(key("a"), "2", hour);
        long replaced = leaseOf(key);
        another().namespace(prefix).put("a", "3", hour.multipliedBy(2));
        await("the revocation", () -> grantedSeconds(replaced) == 0);
        assertThat(grantedSeconds(leaseOf(key))).isEqualTo(7200);
        assertThat(grantedSeconds(foreign)).isEqualTo(3600);
        assertThat(store.list(prefix).map(Entry::text)).containsExactly("3", "shares");
    }

    @Test
    void aConditionalWriteWithATtlKeepsOnlyTheLeasesOfItsKeys() {
        Quorate client = another();
        Quorate part = client.namespace(prefix);
        Duration rare = Duration.ofSeconds(7001 + Math.floorMod(prefix.hashCode(), 1000)); // marks these leases
        assertThat(part.compareAndSet("a", null, "1", rare)).isTrue();
        assertThat(part.compareAndSet("a", null, "2", rare)).isFalse();
        assertThat(part.compareAndSet("a", "1", "3", rare)).isTrue();
        Txn either = part.txn()
                .when(Txn.absent("b"))
                .then(Txn.put("permanent", ""))
                .thenPut("b", "then", rare)
                .otherwisePut("c", "otherwise", rare)
                .otherwise(Txn.get("b"));
        assertThat(either.commit().succeeded()).isTrue();
        assertThat(either.commit().get(1).map(Entry::text)).hasValue("then");
        assertThatExceptionOfType(QuorateException.class)
                .isThrownBy(part.txn().thenPut("d", "", rare).thenPut("d", "twice", rare)::commit);
        assertThat(store.list(prefix).map(Entry::text)).containsExactly("3", "then", "otherwise", "");
        assertThat(leaseOf(Bytes.utf8(key("permanent")))).isZero();
        Set<Long> used = Stream.of("a", "b", "c")
                .map(name -> leaseOf(Bytes.utf8(key(name))))
                .collect(Collectors.toSet());
        await(
                "no other lease",
                () -> get(store.services().leases().leases()).ids().stream()
                        .filter(lease -> grantedSeconds(lease) == rare.toSeconds())
                        .collect(Collectors.toSet())
                        .equals(used));
    }

    private long putWithTtl(Quorate client, String name) {
        client.namespace(prefix).put(name, "1", Duration.ofHours(1));
        return leaseOf(Bytes.utf8(key(name)));
    }

    @Test
    void eachWriteRevokesTheLeasesOfItsKeysAndNoOthers() {
        Quorate client = another();
        Quorate part = client.namespace(prefix);
        long kept = putWithTtl(client, "kept");
        List<Consumer<String>> writes = List.of(
                part::delete,
                part::deletePrefix,
                name -> client.put(key(name), "2"),
                name -> part.compareAndSet(name, "1", "2"),
                name -> part.txn()
                        .when(Txn.absent(name))
                        .otherwise(Txn.delete(name))
                        .commit());
        for (Consumer<String> write : writes) {
            long lease = putWithTtl(client, "a");
            write.accept("a");
            await("the revocation", () -> grantedSeconds(lease) == 0);
        }
        List<Long> leases = List.of(putWithTtl(client, "b/1"), putWithTtl(client, "b/2"));
        part.deletePrefix("b/");
        await("the revocations", () -> leases.stream().allMatch(lease -> grantedSeconds(lease) == 0));
        part.txn().then(Txn.put("kept", "2").withLease(kept)).commit();
        client.close();
        assertThat(leaseOf(Bytes.utf8(key("kept")))).isEqualTo(kept);
    }

    @Test
    void laterPutsRevokeTheLeasesOfKeysThatAnotherClientHasDeleted() {
        Quorate client = another();
        long deleted = putWithTtl(client, "a");
        store.delete(key("a"));
        putWithTtl(client, "b");
        await("the revocation", () -> grantedSeconds(deleted) == 0);
        assertThat(store.list(prefix).map(Entry::key)).containsExactly(key("b"));
    }

    @Test
    void aLeaseEndsWithTheKeyThatItWasMovedTo() {
        Quorate client = another();
        long lease = putWithTtl(client, "a");
        client.txn()
                .then(Txn.put(key("b"), "moved").withLease(lease), Txn.delete(key("a")))
                .commit();
        long later = putWithTtl(client, "c");
        client.delete(key("c"));
        await("a later revocation", () -> grantedSeconds(later) == 0);
        assertThat(client.delete(key("b"))).isTrue();
        await("the revocation", () -> {
            putWithTtl(client, "c"); // the deletion may have come before the client knew the new key
            return grantedSeconds(lease) == 0;
        });
    }

    @Test
    void refusesATtlThatCannotBeKept() {
        assertThatIllegalArgumentException().isThrownBy(() -> store.put(key("a"), "", Duration.ZERO));
        assertThatExceptionOfType(QuorateException.class)
                .isThrownBy(() -> store.put(key("a"), "", ChronoUnit.FOREVER.getDuration()))
                .isExactlyInstanceOf(QuorateException.class)
                .withMessageContaining("too large lease TTL");
        assertThat(store.get(key("a"))).isEmpty();
    }

    @Test
    void aWriteThatIsRejectedForItsSizeHasAKnownOutcome() {
        for (int length : List.of(1_700_000, 3_000_000, 5_000_000)) {
            String large = "x".repeat(length);
            assertThatThrownBy(() -> store.put(key("a"), large)).isExactlyInstanceOf(QuorateException.class);
            Txn txn = store.txn().then(Txn.put(key("a"), large));
            assertThatThrownBy(() -> txn.commitOnce(key("receipt"), Duration.ofHours(1)))
                    .isExactlyInstanceOf(QuorateException.class);
        }
        assertThat(store.list(prefix)).isEmpty();
    }

    @Test
    void storesBytesAndEmptyValues() {
        Bytes binary = Bytes.utf8(prefix).concat(Bytes.wrap(new byte[] {0, -1}));
        long revision = store.put(binary, binary);
        assertThat(store.list(binary)).containsExactly(new Entry(binary, binary, revision, revision, 1, 0));
        store.put(key("empty"), "");
        assertThat(store.get(key("empty")).map(Entry::text)).hasValue("");
    }

    @Test
    @SuppressWarnings("NullAway") // passes null on purpose
    void refusesArgumentsThatCannotBeStored() {
        assertThatIllegalArgumentException().isThrownBy(() -> store.get("")).withMessage("the key is empty");
        for (String text : List.of("\uD83D", "a\uDE00", "\uDE00\uD83D", "\uD83D\uD83D\uDE00")) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> store.put(key("a"), text))
                    .withMessageStartingWith("the value has an unpaired surrogate");
        }
        assertThatNullPointerException()
                .isThrownBy(() -> store.put(key("a"), null))
                .withMessage("the value is null");
        assertThatNullPointerException()
                .isThrownBy(() -> store.update(key("a"), now -> null))
                .withMessageContaining("result");
        assertThat(store.list(prefix)).isEmpty();
    }

    private List<String> fill(int count) {
        List<String> keys =
                IntStream.range(1000, 1000 + count).mapToObj(i -> key("k" + i)).toList();
        for (int from = 0; from < count; from += 100) {
            store.txn()
                    .then(keys.stream()
                            .skip(from)
                            .limit(100)
                            .map(each -> Txn.put(each, "old"))
                            .toArray(RequestOp[]::new))
                    .commit();
        }
        return keys;
    }

    @Test
    void listsAllPagesAtOneRevision() {
        List<String> keys = fill(400);
        Stream<Entry> entries = store.list(prefix);
        assertThat(store.deletePrefix(key("k13"))).isEqualTo(100);
        store.put(key("z"), "new");
        assertThat(entries.map(Entry::key)).isEqualTo(keys);
        assertThat(store.list(prefix)).hasSize(301);
    }

    @Test
    void listsAndCountsTheKeysOfAllPages() {
        List<String> keys = fill(400);
        Stream<String> listed = store.keys(prefix);
        store.deletePrefix(key("k13"));
        assertThat(listed).isEqualTo(keys);
        assertThat(store.count(prefix)).isEqualTo(300);
        assertThat(store.count(key("none"))).isZero();
        assertThat(store.keys(key("none"))).isEmpty();

        Quorate part = store.namespace(key("k1/"));
        part.put("a", "1");
        assertThat(part.keys("")).containsExactly("a");
        assertThat(part.count("")).isOne();
    }

    @Test
    void continuesAListAfterAKey() {
        List<String> keys = fill(100);
        assertThat(store.list(prefix, "").map(Entry::key)).isEqualTo(keys);
        assertThat(store.list(prefix, keys.get(9)).map(Entry::key)).isEqualTo(keys.subList(10, 100));
        assertThat(store.list(prefix, key("k109")).map(Entry::key)).isEqualTo(keys.subList(90, 100));
        assertThat(store.list(key("k100"), key("k1008")).map(Entry::key)).containsExactly(key("k1009"));
        assertThat(store.list(prefix, keys.getLast())).isEmpty();
        assertThatIllegalArgumentException().isThrownBy(() -> store.list(prefix, "k1009"));

        Quorate part = store.namespace(key("a/"));
        List<Bytes> binary = Stream.of(new byte[] {0}, new byte[] {-1}, new byte[] {-1, 0})
                .map(Bytes::wrap)
                .toList();
        binary.forEach(each -> part.put(each, each));
        assertThat(part.keys(Bytes.EMPTY)).isEqualTo(binary);
        assertThat(part.list(Bytes.EMPTY, binary.get(0)).map(Entry::bytes)).isEqualTo(binary.subList(1, 3));
        assertThat(part.list(binary.get(1), binary.get(1)).map(Entry::bytes)).containsExactly(binary.get(2));
    }

    @Test
    void listsAllPagesInDescendingOrderAtOneRevision() {
        List<String> keys = fill(400);
        Stream<Entry> all = store.listDescending(prefix, "");
        Stream<Entry> older = store.namespace(prefix).listDescending("", "k1300");
        store.deletePrefix(key("k10"));
        assertThat(all.map(Entry::key)).isEqualTo(keys.reversed());
        assertThat(older.map(each -> key(each.key())))
                .isEqualTo(keys.subList(0, 300).reversed());
        assertThat(store.listDescending(prefix, key("k1101x")).map(Entry::key))
                .containsExactly(key("k1101"), key("k1100"));
        assertThat(store.listDescending(prefix, prefix)).isEmpty();
        assertThatIllegalArgumentException().isThrownBy(() -> store.listDescending(prefix, "k1009"));
    }

    @Test
    void listsBinaryKeysInDescendingOrder() {
        Quorate part = store.namespace(key("a/"));
        List<Bytes> binary = Stream.of(new byte[] {-1, 0}, new byte[] {-1}, new byte[] {0})
                .map(Bytes::wrap)
                .toList();
        binary.forEach(each -> part.put(each, each));
        store.put(key("b"), "outside");
        assertThat(part.listDescending(Bytes.EMPTY, Bytes.EMPTY).map(Entry::bytes))
                .isEqualTo(binary);
        assertThat(part.listDescending(binary.get(1), Bytes.EMPTY).map(Entry::bytes))
                .isEqualTo(binary.subList(0, 2));
        assertThat(part.listDescending(Bytes.EMPTY, binary.get(1)).map(Entry::bytes))
                .containsExactly(binary.get(2));
        assertThat(part.listDescending(Bytes.EMPTY, binary.get(2))).isEmpty(); // as an end, it would mean all keys
    }

    @Test
    void aSnapshotHasTheSameEntriesForAPrefixAsTheStore() {
        Quorate part = store.namespace(prefix);
        fill(100);
        Bytes highest = Bytes.wrap(new byte[] {-1});
        part.put(highest, highest);
        part.put("k10", "equal to a prefix");
        try (View all = part.view("");
                View some = part.view("k10")) {
            for (String each : List.of("", "a", "k", "k10", "k100", "k105", "k1099", "k10999", "z")) {
                assertThat(all.snapshot().entries(each))
                        .isEqualTo(part.list(each).toList());
            }
            assertThat(all.snapshot().entries(highest)).map(Entry::bytes).containsExactly(highest);
            assertThat(some.snapshot().entries("k101")).hasSize(10);
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> some.snapshot().entries("k1"));
        }
    }

    @Test
    void anEntryHasTheCreateRevisionAndTheVersionOfItsKey() {
        long created = store.put(key("a"), "1");
        long last = store.put(key("a"), "2");
        assertThat(store.namespace(prefix).list(""))
                .containsExactly(new Entry(Bytes.utf8("a"), Bytes.utf8("2"), last, created, 2, 0));
    }

    @Test
    void endsAListWhoseRevisionIsCompacted() {
        fill(100);
        Stream<Entry> entries = store.list(prefix);
        Results.get(store.services().kv().compact(new CompactionRequest(store.put(key("z"), "new"), false)));
        assertThatExceptionOfType(CompactedException.class).isThrownBy(entries::toList);
    }

    @Test
    void comparesAndSets() {
        assertThat(store.compareAndSet(key("a"), "", "1")).isFalse();
        assertThat(store.compareAndSet(key("a"), null, "1")).isTrue();
        assertThat(store.compareAndSet(key("a"), null, "2")).isFalse();
        assertThat(store.compareAndSet(key("a"), "0", "2")).isFalse();
        assertThat(store.compareAndSet(key("a"), "1", "3")).isTrue();
        assertThat(store.get(key("a")).map(Entry::text)).hasValue("3");
    }

    @Test
    void repeatsAnUpdateAfterEachConflict() {
        Quorate other = another();
        List<String> seen = new ArrayList<>();
        Entry stored = store.update(key("a"), now -> {
            seen.add(now.map(Entry::text).orElse("none"));
            if (seen.size() < 3) {
                other.put(key("a"), "same");
            }
            return now.map(Entry::text).orElse("") + "!";
        });
        assertThat(seen).containsExactly("none", "same", "same");
        assertThat(stored.text()).isEqualTo("same!");
        assertThat(store.get(key("a"))).hasValue(stored);
    }

    @Test
    void executesOneBranchOfATransaction() {
        store.put(key("old"), "0");
        Txn txn = store.txn()
                .when(Txn.absent(key("owner")), Txn.exists(key("old")))
                .then(Txn.put(key("owner"), "ada"), Txn.delete(key("old")))
                .otherwise(Txn.get(key("owner")), Txn.get(key("old")));
        Txn.Result first = txn.commit();
        assertThat(first.succeeded()).isTrue();
        assertThat(first.deleted(1)).isEqualTo(1);
        assertThatIllegalArgumentException().isThrownBy(() -> first.get(0)).withMessageContaining("then()");
        Txn.Result second = txn.commit();
        assertThat(second.succeeded()).isFalse();
        assertThat(second.get(0).map(Entry::revision)).hasValue(first.revision());
        assertThat(second.get(1)).isEmpty();
    }

    @Test
    void aTransactionThatWasExtendedIsUsedUp() {
        Txn base = store.txn();
        Txn whole = base.when(Txn.absent(key("a"))).then(Txn.put(key("a"), "1"));
        List<Runnable> uses = List.of(
                base::commit,
                () -> base.commitOnce(key("receipt"), Duration.ofHours(1)),
                () -> base.when(Txn.absent(key("b"))),
                () -> base.thenPut(key("b"), "1", Duration.ofHours(1)),
                () -> base.otherwise(Txn.get(key("b"))));
        uses.forEach(use -> assertThatThrownBy(use::run)
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("txn = txn.then("));
        assertThat(whole.commit().succeeded()).isTrue();
        assertThat(whole.commit().succeeded()).isFalse();
    }

    @Test
    void noNamespaceSwallowsItsNeighbour() {
        for (String name : List.of("tenant-1", "tenant", "a\nκόσμος", "हिंदी")) {
            assertThatThrownBy(() -> store.namespace(name))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("Bytes.utf8(prefix)");
        }
        store.namespace(Bytes.utf8(key("tenant-1"))).put("2/a", "1");
        assertThat(store.namespace(key("tenant-12/")).get("a")).isPresent();
    }

    @Test
    void reportsARefusedWriteAsCertain() {
        assertThatExceptionOfType(QuorateException.class)
                .isThrownBy(store.txn().then(Txn.put(key("a"), "1"), Txn.put(key("a"), "2"))::commit)
                .isExactlyInstanceOf(QuorateException.class)
                .matches(failure -> failure.is(EtcdError.DUPLICATE_KEY))
                .withStackTraceContaining("reportsARefusedWriteAsCertain");
    }
}
