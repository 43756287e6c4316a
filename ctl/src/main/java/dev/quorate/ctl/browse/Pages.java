/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.browse;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.ctl.client.KvCalls;
import dev.quorate.ctl.io.Progress;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Reads all keys with a prefix page by page, so that no response is large. All pages have the same revision. */
final class Pages {
    private static final int LIMIT = 1000;

    private Pages() {}

    static void read(
            Supplier<KvCalls> kv, Bytes prefix, boolean keysOnly, Progress progress, Consumer<KeyValue> consumer) {
        KeyRange rest = KeyRange.prefix(prefix);
        long revision = 0;
        long total = 0;
        long done = 0;
        while (true) {
            RangeResponse response = kv.get()
                    .range(RangeRequest.builder(rest)
                            .revision(revision)
                            .limit(LIMIT)
                            .keysOnly(keysOnly)
                            .build());
            revision = response.header().revision();
            total = Math.max(total, response.count());
            response.kvs().forEach(consumer);
            done += response.kvs().size();
            progress.update(done, total);
            if (!response.more()) {
                progress.end();
                return;
            }
            Bytes last = response.kvs().get(response.kvs().size() - 1).key();
            rest = new KeyRange(last.concat(KeyRange.FROM_KEY), rest.end());
        }
    }
}
