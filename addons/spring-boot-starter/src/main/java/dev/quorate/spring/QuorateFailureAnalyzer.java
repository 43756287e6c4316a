/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/** Replaces the stack trace of wrong properties with advice. */
final class QuorateFailureAnalyzer extends AbstractFailureAnalyzer<QuorateSettingsException> {
    @Override
    protected FailureAnalysis analyze(Throwable failure, QuorateSettingsException cause) {
        return new FailureAnalysis(cause.getMessage(), cause.action, cause);
    }
}
