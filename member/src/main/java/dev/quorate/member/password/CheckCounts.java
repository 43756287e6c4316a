/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.password;

import dev.quorate.api.platform.Metrics;

/**
 * Counters of checked passwords.
 *
 * @param remembered accepted without a hash
 * @param right accepted after a hash
 * @param wrong refused after a hash
 * @param dropped not checked, because too many hashes were pending or the member was stopped
 */
record CheckCounts(Metrics.Counter remembered, Metrics.Counter right, Metrics.Counter wrong, Metrics.Counter dropped) {
    static CheckCounts of(Metrics metrics) {
        return new CheckCounts(
                counter(metrics, "remembered"),
                counter(metrics, "right"),
                counter(metrics, "wrong"),
                counter(metrics, "dropped"));
    }

    private static Metrics.Counter counter(Metrics metrics, String result) {
        return metrics.counter(
                "quorate_auth_password_checks_total", "The total number of checked passwords.", "result", result);
    }
}
