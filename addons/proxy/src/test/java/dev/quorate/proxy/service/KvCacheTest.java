/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.KeyValues;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.platform.Metrics;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class KvCacheTest {
    private long nanos;
    private final KvCache cache = new KvCache(1 << 20, new MemoryShare(1 << 20).reservation(), () -> nanos);

    private static Bytes key(String text) {
        return Bytes.utf8(text);
    }

    private static RangeRequest read(KeyRange range) {
        return RangeRequest.builder(range).serializable(true).build();
    }

    private static RangeResponse response(long revision, int valueBytes) {
        KeyValue kv = new KeyValue(key("k"), 1, 1, 1, Bytes.wrap(new byte[valueBytes]), 0);
        return new RangeResponse(ResponseHeader.ofRevision(revision), KeyValues.of(List.of(kv)), false, 1);
    }

    @Test
    void returnsTheResponseToAnEqualRequestOnly() {
        RangeRequest request = read(KeyRange.single(key("a")));
        RangeResponse response = response(5, 10);
        cache.add(request, response, nanos);
        assertThat(cache.get(read(KeyRange.single(key("a"))))).isSameAs(response);
        assertThat(cache.get(request.toBuilder().keysOnly(true).build())).isNull();
        assertThat(cache.get(read(KeyRange.single(key("b"))))).isNull();
    }

    @Test
    void aWriteRemovesAllResponsesThatContainItsKeys() {
        List<KeyRange> touched = List.of(
                KeyRange.single(key("b1")),
                KeyRange.prefix(key("b")),
                new KeyRange(key("a"), key("b2")),
                new KeyRange(key("a"), KeyRange.FROM_KEY));
        List<KeyRange> others = List.of(
                KeyRange.single(key("b")),
                new KeyRange(key("a"), key("b1")),
                new KeyRange(key("b2"), KeyRange.FROM_KEY));
        touched.forEach(range -> cache.add(read(range), response(5, 10), nanos));
        others.forEach(range -> cache.add(read(range), response(5, 10), nanos));
        cache.invalidate(List.of(KeyRange.single(key("b1"))), 6);
        assertThat(touched).allMatch(range -> cache.get(read(range)) == null);
        assertThat(others).allMatch(range -> cache.get(read(range)) != null);
        cache.invalidate(List.of(new KeyRange(key("b"), KeyRange.FROM_KEY)), 7);
        assertThat(cache.size()).isZero();
    }

    @Test
    void doesNotAddAResponseThatIsOlderThanACompletedWrite() {
        cache.invalidate(List.of(KeyRange.single(key("a"))), 6);
        cache.add(read(KeyRange.single(key("a"))), response(5, 10), nanos);
        assertThat(cache.size()).isZero();
        cache.add(read(KeyRange.single(key("a"))), response(6, 10), nanos);
        assertThat(cache.size()).isEqualTo(1);
    }

    @Test
    void refusesCompactedRevisions() {
        RangeRequest past =
                read(KeyRange.single(key("a"))).toBuilder().revision(3).build();
        cache.add(past, response(5, 10), nanos);
        cache.compact(3);
        assertThat(cache.get(past)).isNotNull();
        cache.compact(4);
        assertThatThrownBy(() -> cache.get(past)).hasMessage("etcdserver: mvcc: required revision has been compacted");
    }

    @Test
    void limitsNumberAndSizeOfResponses() {
        for (int i = 0; i < 3000; i++) {
            cache.add(read(KeyRange.single(key("n" + i))), response(5, 10), nanos);
        }
        assertThat(cache.size()).isEqualTo(2048);
        assertThat(cache.get(read(KeyRange.single(key("n0"))))).isNull();
        assertThat(cache.get(read(KeyRange.single(key("n2999"))))).isNotNull();
        for (int i = 0; i < 100; i++) {
            cache.add(read(KeyRange.single(key("large" + i))), response(5, 50_000), nanos);
        }
        assertThat(cache.size()).isBetween(15, 21);
        cache.add(read(KeyRange.single(key("huge"))), response(5, 100_000), nanos);
        assertThat(cache.get(read(KeyRange.single(key("huge"))))).isNull();
    }

    @Test
    void countsTheKeysOfRequests() {
        for (int i = 0; i < 100; i++) {
            cache.add(read(new KeyRange(key(i + "k".repeat(25_000)), key("z".repeat(25_000)))), response(5, 0), nanos);
        }
        assertThat(cache.size()).isEqualTo(20);
        cache.invalidate(List.of(new KeyRange(key("0"), KeyRange.FROM_KEY)), 5);
        cache.add(read(KeyRange.single(key("k".repeat(100_000)))), response(5, 0), nanos);
        assertThat(cache.size()).isZero();
    }

    @Test
    void aResponseExpiresOneSecondAfterItsReadBegan() {
        CompletableFuture<RangeResponse> slow = new CompletableFuture<>();
        Kv member =
                (Kv) Proxy.newProxyInstance(Kv.class.getClassLoader(), new Class<?>[] {Kv.class}, (_, _, _) -> slow);
        RangeRequest request = read(KeyRange.single(key("a")));
        var _ = new CachedKv(member, cache, true, new ProxyMetrics(Metrics.NONE)).range(request);

        nanos = 999_999_999;
        slow.complete(response(5, 10));
        assertThat(cache.get(request)).isNotNull();
        nanos++;
        assertThat(cache.get(request)).isNull();
    }
}
