/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.problem.check;

import dev.quorate.api.platform.Metrics;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.problem.QuotaReport.Rule;
import dev.quorate.api.problem.QuotaReport.Usage;
import dev.quorate.api.text.FailureText;
import dev.quorate.api.text.ReadLimit;
import dev.quorate.logging.Logs;
import dev.quorate.member.apply.PrefixQuotas;
import dev.quorate.member.runtime.Environment;
import dev.quorate.quota.QuotaRules;
import dev.quorate.quota.RulesParser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Reloads the rules of the prefix quotas, and publishes their problems and metrics. It compares the file's content once
 * per second, so it needs no timestamps and follows the symbolic links that Kubernetes swaps.
 */
@API(status = API.Status.INTERNAL)
public final class QuotaFile {
    private static final Logger LOG = Logs.of(QuotaFile.class);
    private static final int PROBLEMS_MAX = 10;
    private static final long RECENT_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final String GAUGE = "quorate_prefix_quota_used_ratio";
    private static final String HELP =
            "Used fraction of the quota on a line of the rules file; for each-child, of the fullest child.";

    private final Path file;
    private final AtomicBoolean reading = new AtomicBoolean();
    private byte[] content; // of the last read; like the rules, confined to one reload at a time
    private volatile QuotaRules rules;
    private volatile String failure = "";
    private volatile Map<Integer, Usage> fullest = Map.of(); // by line

    /**
     * Reads the rules.
     *
     * @throws IllegalArgumentException if the file is unreadable or wrong
     */
    public QuotaFile(Path file) {
        this.file = file;
        content = read();
        rules = RulesParser.parse(content);
    }

    private byte[] read() {
        if (!Files.isRegularFile(file)) {
            throw new IllegalArgumentException("it is missing or inaccessible, or not a regular file");
        }
        try {
            return ReadLimit.QUOTA_RULES.readAndClose(Files.newInputStream(file));
        } catch (IOException e) {
            throw new IllegalArgumentException(FailureText.of(e));
        }
    }

    /** Enforces the rules from now on. */
    public void watch(PrefixQuotas quotas, Environment environment) {
        use(rules, quotas, environment.metrics());
        environment.problems().watch(() -> problems(quotas, environment.clock().monotonicNanos()));
        Runnable reload = () -> {
            reload(quotas, environment.metrics());
            reading.set(false);
        };
        Runnable submit = () -> {
            if (reading.compareAndSet(false, true)) {
                try {
                    environment.pools().diskReads().execute(reload); // the timer must not wait for a disk
                } catch (RejectedExecutionException e) {
                    reading.set(false); // the pool is busy, or the member stops
                }
            }
        };
        var _ = environment.timer().scheduleWithFixedDelay(submit, 1, 1, TimeUnit.SECONDS);
    }

    void reload(PrefixQuotas quotas, Metrics metrics) {
        try {
            byte[] read = read();
            if (!failure.isEmpty() || !Arrays.equals(read, content)) {
                QuotaRules next = RulesParser.parse(read);
                content = read;
                if (!next.all().equals(rules.all())) {
                    use(next, quotas, metrics);
                }
                failure = "";
            }
        } catch (IllegalArgumentException e) {
            failure = FailureText.of(e);
        }
    }

    private void use(QuotaRules next, PrefixQuotas quotas, Metrics metrics) {
        rules.all().forEach(rule -> metrics.removeGauge(GAUGE, HELP, "line", "" + rule.line()));
        new SharedSettings(metrics).showQuotaRules(rules.fingerprint(), next.fingerprint());
        rules = next;
        quotas.use(next);
        for (Rule rule : next.all()) {
            metrics.gauge(GAUGE, HELP, () -> ratio(fullest.get(rule.line())), "line", "" + rule.line());
        }
        LOG.atInfo()
                .addKeyValue("path", file.toString())
                .addKeyValue("rules", next.all().size())
                .addKeyValue("fingerprint", next.fingerprint())
                .log("loaded prefix quotas");
        if (!next.ambiguousLines().isEmpty()) {
            LOG.atWarn()
                    .addKeyValue("path", file.toString())
                    .addKeyValue("lines", next.ambiguousLines())
                    .addKeyValue(
                            "remedy", "write one rule per prefix; write a literal , ; | { } [ ] ( ) ^ $ or ? as \\xNN")
                    .log("the prefix of a quota looks like a list, a pattern or a variable, but is taken literally");
        }
    }

    private static double ratio(@Nullable Usage usage) {
        return usage == null ? 0 : usage.ratio();
    }

    List<Problem> problems(PrefixQuotas quotas, long nowNanos) {
        fullest = quotas.fullest().stream()
                .collect(Collectors.toMap(usage -> usage.rule().line(), usage -> usage, (first, less) -> first));
        List<Problem> found = new ArrayList<>();
        String error = failure;
        if (!error.isEmpty()) {
            found.add(ProblemCode.QUOTA_RULES.of(
                    file.toString(), "the rules file is rejected, and the earlier rules stay in force: " + error));
        }
        int rejecting = found.size();
        for (Rule rule : rules.all()) {
            PrefixQuotas.Rejected last = quotas.lastRejected(rule);
            Usage usage = fullest.get(rule.line());
            if (last != null && nowNanos - last.nanos() < RECENT_NANOS) {
                found.add(rejecting++, problem(last.usage(), "has rejected writes in the last minute"));
            } else if (usage != null && (rule.rejects() ? usage.ratio() >= 0.9 : usage.ratio() > 1)) {
                found.add(problem(usage, "is at " + (long) (100 * usage.ratio()) + " % of its limit"));
            }
        }
        return found.subList(0, Math.min(found.size(), PROBLEMS_MAX));
    }

    private static Problem problem(Usage usage, String state) {
        Rule rule = usage.rule();
        return ProblemCode.QUOTA_PREFIX
                .of("line " + rule.line(), "the prefix quota on line " + rule.line() + " " + state)
                .withDetails(usage.text() + " has " + of(usage.keys(), rule.keysMax()) + " keys and "
                        + of(usage.bytes(), rule.bytesMax()) + " bytes");
    }

    private static String of(long used, long limit) {
        return limit < 0 ? "" + used : used + " of " + limit;
    }
}
