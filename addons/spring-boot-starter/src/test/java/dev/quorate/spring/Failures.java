/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import static java.util.Objects.requireNonNull;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.diagnostics.FailureAnalysis;

final class Failures {
    private Failures() {}

    /** Returns what Spring Boot prints about a startup that the starter has failed. */
    static FailureAnalysis analysis(@Nullable Throwable failure) {
        requireNonNull(failure, "the startup has succeeded");
        return requireNonNull(new QuorateFailureAnalyzer().analyze(failure), failure::toString);
    }
}
