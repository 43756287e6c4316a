/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.security;

import dev.quorate.api.platform.Metrics;
import dev.quorate.api.security.AuthorityFile;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;

/** Reports files that open connections hide, but at which the next connection or start fails. Not thread-safe. */
final class CertificateProblems {
    private static final String GAUGE = "quorate_certificate_problem";
    private static final String HELP = "1 for each problem with the files for TLS, other than an expiry.";

    /** A file of authorities logs its problems itself. */
    private record Problem(String text, String remedy, boolean logs) {
        String[] labels() {
            return new String[] {"problem", text, "remedy", remedy};
        }
    }

    private final Metrics metrics;
    private final Logger log;
    private Set<Problem> reported = Set.of();
    private Set<Problem> found = new HashSet<>();

    CertificateProblems(Metrics metrics, Logger log) {
        this.metrics = metrics;
        this.log = log;
    }

    /** Examines files that were just read. Peers are taken to trust the same authorities as this member. */
    void examine(
            boolean peer, FileKeys keys, List<X509Certificate> chain, String file, Authorities trust, Instant now) {
        if (!trust.unread().isEmpty()) {
            found.add(new Problem(trust.unread().substring("; ".length()), AuthorityFile.REMEDY, false));
        }
        if (!keys.failure().isEmpty()) {
            found.add(new Problem(
                    "cannot use the certificate " + keys.certFile() + ": " + keys.failure(), keys.renewal(), true));
        } else if (peer
                && !trust.trusted().isEmpty()
                && !keys.isSelfSigned()
                && !chain.isEmpty()
                && chain.get(0).getNotAfter().toInstant().isAfter(now)) {
            String refusal = new Authorities(trust.trusted(), "").refusal(chain, keys.purpose());
            if (!refusal.isEmpty()) {
                found.add(new Problem(
                        "peers that trust " + file + " refuse the certificate " + keys.certFile() + ": " + refusal,
                        "replace the certificate and its key, or correct that file or the clock",
                        true));
            }
        }
    }

    /** Replaces the reported problems with those that were found since the last call. */
    void report() {
        for (Problem problem : found) {
            if (!reported.contains(problem)) {
                metrics.gauge(GAUGE, HELP, () -> 1, problem.labels());
                if (problem.logs) {
                    log.atWarn()
                            .addKeyValue("error", problem.text)
                            .addKeyValue("remedy", problem.remedy)
                            .log("new TLS connections fail");
                }
            }
        }
        for (Problem problem : reported) {
            if (!found.contains(problem)) {
                metrics.removeGauge(GAUGE, HELP, problem.labels());
                if (problem.logs) {
                    log.atInfo().addKeyValue("error", problem.text).log("a problem with a certificate has ended");
                }
            }
        }
        reported = found;
        found = new HashSet<>();
    }
}
