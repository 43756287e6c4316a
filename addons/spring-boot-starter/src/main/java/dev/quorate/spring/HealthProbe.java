/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import dev.quorate.Quorate;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.problem.Problem;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Checks a store with a linearizable read, which needs a leader and a majority. */
final class HealthProbe {
    private static final long LIMIT_SECONDS = 2;
    private static final RangeRequest READ = RangeRequest.of(Bytes.utf8("health"));

    private HealthProbe() {}

    /**
     * Returns the current problems of an embedded member. They leave the status alone, since the store may still serve.
     */
    static Map<String, ?> details(Quorate store) {
        try {
            List<Map<String, String>> problems = store.services().health().problems().stream()
                    .filter(Problem::isCurrent)
                    .map(one -> Map.of(
                            "code",
                            one.code(),
                            "subject",
                            one.subject(),
                            "cause",
                            one.cause(),
                            "remedy",
                            one.remedy(),
                            "since",
                            one.since().toString()))
                    .toList();
            return problems.isEmpty() ? Map.of() : Map.of("problems", problems);
        } catch (RuntimeException e) {
            return Map.of(); // the store is remote, or is not open, which the read reports
        }
    }

    /** Returns why the store is not healthy, if so. */
    static Optional<String> problem(Quorate store) {
        try {
            Future<?> read = store.services().kv().range(READ);
            try {
                read.get(LIMIT_SECONDS, TimeUnit.SECONDS);
            } finally {
                read.cancel(false);
            }
            return Optional.empty();
        } catch (ExecutionException e) {
            if (!(e.getCause() instanceof EtcdException refusal)) {
                return Optional.of(String.valueOf(e.getCause()));
            }
            String reason = refusal.reason().isEmpty() ? "" : "; " + refusal.reason();
            // The user need not be allowed to read the key. The store checks that after it has asked the leader.
            return refusal.is(EtcdError.PERMISSION_DENIED)
                    ? Optional.empty()
                    : Optional.of(refusal.code() + ": " + refusal.getMessage() + reason);
        } catch (TimeoutException e) {
            return Optional.of("no answer in " + LIMIT_SECONDS + " s: the store has no leader, or cannot be reached");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.of("the check was interrupted");
        } catch (RuntimeException notOpen) {
            return Optional.of(notOpen.toString());
        }
    }
}
