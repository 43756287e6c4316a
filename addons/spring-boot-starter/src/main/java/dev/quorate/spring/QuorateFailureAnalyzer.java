/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/** Replaces the stack trace of wrong properties with advice. */
final class QuorateFailureAnalyzer extends AbstractFailureAnalyzer<QuorateSettingsException> {
    private static final String ACTION = """
            Correct the properties quorate.*. The property quorate.url has no default, and is one of:

                https://a:2379,https://b:2379   a cluster of Quorate or etcd
                file:data                       a member in this process, with a data directory
                mem:                            a member in memory, which no other process shares; for tests""";

    @Override
    protected FailureAnalysis analyze(Throwable failure, QuorateSettingsException cause) {
        return new FailureAnalysis(cause.getMessage(), ACTION, cause);
    }
}
