/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.gateway;

import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.transport.http.route.HttpReservation;
import java.time.Duration;
import java.util.concurrent.Executor;

/**
 * Limits of the requests to the gateway. Thread-safe.
 *
 * @param memory counts the JSON values that arrive, and the decoded messages until their answer
 * @param timeMax longest time from the first to the last byte of a value
 */
record RequestBudget(MemoryBudget memory, Duration timeMax) {
    /** Limit for the values of callers without a user. */
    static final int SHORT_BYTES = 64 << 10;

    /** A byte of a value is in a growing array, and as a character in the parser. */
    static final int COPIES = 3;

    RequestBudget(MemoryBudget memory) {
        this(memory, Duration.ofSeconds(30));
    }

    /** Returns an empty reservation for a value. */
    HttpReservation reservation(Executor loop, Runnable onDisplaced) {
        return new HttpReservation(memory.requests(), loop, onDisplaced);
    }

    /** Returns whether a caller without a user may send a value in several pieces. The rest is for users. */
    boolean admitsAnonymous() {
        MemoryShare share = memory.share(MemoryBudget.Use.REQUESTS);
        return share.usedBytes() < share.limitBytes() / 4;
    }
}
