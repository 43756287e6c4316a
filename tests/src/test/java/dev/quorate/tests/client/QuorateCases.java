/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.tests.client.Results.get;

import dev.quorate.Quorate;
import dev.quorate.QuorateBuilder;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.RangeRequest;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;

/** Base of a group of cases in {@link QuorateContract}. All cases share one server, so each uses keys of its own. */
@Timeout(60)
abstract class QuorateCases {
    private static final AtomicInteger CASES = new AtomicInteger();

    /** Start of all keys of this case. */
    final String prefix = "case" + CASES.incrementAndGet() + "/";

    /** The store as its URL has opened it. A case may close it. */
    final Quorate store;

    private final QuorateContract target;
    private final List<Quorate> opened = new CopyOnWriteArrayList<>();

    QuorateCases(QuorateContract target) {
        this.target = target;
        store = target.root().namespace("");
        opened.add(store);
    }

    final String key(String name) {
        return prefix + name;
    }

    final long leaseOf(Bytes key) {
        return get(store.services().kv().range(RangeRequest.of(key)))
                .kvs()
                .get(0)
                .lease();
    }

    /** Opens another client of the same store, which is closed after the case. */
    final Quorate another() {
        return another(builder -> builder);
    }

    final Quorate another(UnaryOperator<QuorateBuilder> options) {
        Quorate client = options.apply(target.another()).open();
        opened.add(client);
        return client;
    }

    @AfterEach
    final void closeClients() {
        opened.forEach(Quorate::close);
    }
}
