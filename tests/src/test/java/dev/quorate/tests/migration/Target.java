/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.migration;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.server.embed.EmbeddedMember;
import java.util.Map;
import java.util.TreeMap;

/** The new cluster, as its other clients see it. */
final class Target implements AutoCloseable {
    final EmbeddedMember member =
            EmbeddedMember.inMemory().listen("http://127.0.0.1:0").start();

    String url() {
        return member.clientUrls().get(0);
    }

    long revision() {
        return member.kv()
                .range(RangeRequest.of(Bytes.utf8("none")))
                .join()
                .header()
                .revision();
    }

    Map<String, KeyValue> keys(String prefix) {
        Map<String, KeyValue> keys = new TreeMap<>();
        member.kv()
                .range(RangeRequest.of(KeyRange.prefix(Bytes.utf8(prefix))))
                .join()
                .kvs()
                .forEach(each -> keys.put(each.key().toUtf8(), each));
        return keys;
    }

    Map<String, String> values(String prefix) {
        Map<String, String> values = new TreeMap<>();
        keys(prefix).forEach((key, stored) -> values.put(key, stored.value().toUtf8()));
        return values;
    }

    long grantedTtl(long lease) {
        return member.leases().timeToLive(lease, false).join().grantedTtlSeconds();
    }

    /** Returns the revision of the write. */
    long put(String key, String value) {
        return member.kv()
                .put(PutRequest.of(Bytes.utf8(key), Bytes.utf8(value)))
                .join()
                .header()
                .revision();
    }

    void delete(String key) {
        member.kv()
                .deleteRange(new DeleteRangeRequest(KeyRange.single(Bytes.utf8(key)), false))
                .join();
    }

    void deletePrefix(String prefix) {
        member.kv()
                .deleteRange(new DeleteRangeRequest(KeyRange.prefix(Bytes.utf8(prefix)), false))
                .join();
    }

    @Override
    public void close() {
        member.close();
    }
}
