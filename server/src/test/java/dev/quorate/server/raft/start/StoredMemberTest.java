/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.storage.StorageEngine;
import java.lang.reflect.Proxy;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Defragmentation at the start of a store of 100 bytes, 30 of which turn out to be in use after a flush. */
class StoredMemberTest {
    private final AtomicInteger compactions = new AtomicInteger();
    private final AtomicBoolean flushed = new AtomicBoolean();
    private final StorageEngine engine = (StorageEngine) Proxy.newProxyInstance(
            StorageEngine.class.getClassLoader(),
            new Class<?>[] {StorageEngine.class},
            (proxy, method, arguments) -> switch (method.getName()) {
                case "sizeOnDisk" -> 100L;
                case "sizeInUse" -> flushed.get() ? 30L : 100L;
                case "flush" -> {
                    flushed.set(true);
                    yield null;
                }
                case "compact" -> {
                    compactions.incrementAndGet();
                    yield null;
                }
                default -> throw new UnsupportedOperationException(method.getName());
            });

    @Test
    void defragmentsOnlyIfThatFreesEnough() {
        StoredMember.maybeDefragment(engine, 0);
        StoredMember.maybeDefragment(engine, 71);
        assertThat(compactions).hasValue(0);
        StoredMember.maybeDefragment(engine, 70);
        assertThat(compactions).hasValue(1);
    }
}
