/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import dev.quorate.api.text.FailureText;
import dev.quorate.raft.spi.SharedLogException;
import dev.quorate.raft.spi.SharedLogException.Kind;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The knowledge that outlasts a client when its instance restarts within one process. Thread-safe. */
final class KnownStore {
    private static final String REMEDY =
            "let the URL lead to the former store again, unless it was removed or replaced on purpose";

    /** The least timeline that is accepted, by system identifier. */
    final Map<Long, Long> floors = new ConcurrentHashMap<>();

    /** The ID of the store that a former client has opened; 0 if there is none. */
    volatile long id;

    static SharedLogException lost(String message) {
        return new SharedLogException(Kind.REJECTED, message, REMEDY);
    }

    /** A restart waits for all that a running instance would wait for, such as the promotion of a standby. */
    static SharedLogException duringRestart(SharedLogException failure) {
        return failure.kind() == Kind.REJECTED && !failure.remedy().equals(REMEDY)
                ? new SharedLogException(Kind.UNUSABLE, FailureText.of(failure), failure.remedy())
                : failure;
    }
}
