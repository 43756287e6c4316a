/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http;

import dev.quorate.api.inbound.Caller;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.transport.http.route.HttpReservation;
import io.vertx.core.Context;
import java.util.function.IntConsumer;

/**
 * Connection of a client.
 *
 * @param caller the client, without a token
 * @param secure whether the connection is encrypted
 * @param loopback whether it is to a client port that is bound to a loopback address
 * @param memory counts its requests
 * @param calls called with 1 when a request starts, and with -1 when it ends
 */
record Connection(Caller caller, boolean secure, boolean loopback, MemoryBudget memory, IntConsumer calls) {
    private static final MemoryBudget UNLIMITED = new MemoryBudget(Long.MAX_VALUE / 2);

    /** Creates a connection of a port that has limits of its own. */
    Connection(Caller caller, boolean secure) {
        this(caller, secure, false, UNLIMITED, change -> {});
    }

    /** Returns an empty reservation for a part of a request. */
    HttpReservation reservation(Context loop, Runnable onDisplaced) {
        return new HttpReservation(memory.requests(), task -> loop.runOnContext(now -> task.run()), onDisplaced);
    }
}
