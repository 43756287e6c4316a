/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.apply;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.problem.QuotaReport;
import dev.quorate.api.problem.QuotaReport.Rule;
import dev.quorate.api.problem.QuotaReport.Usage;
import dev.quorate.lease.Lessor;
import dev.quorate.member.replication.LinearizableReads;
import dev.quorate.member.replication.Replication;
import dev.quorate.member.runtime.Environment;
import dev.quorate.mvcc.MvccStore;
import dev.quorate.mvcc.RevisionChanges;
import dev.quorate.quota.PrefixUsage;
import dev.quorate.quota.QuotaCheck;
import dev.quorate.quota.QuotaRules;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Enforces the quotas per prefix. A write is rejected before it is proposed, so the members apply each entry alike,
 * whatever their rules are. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class PrefixQuotas {
    private final PrefixUsage usage;
    private final QuotaCheck check;
    private final LeaseQuota leases;
    private final Executor pool;
    private final Clock clock;
    private final Metrics.Counter rejected;
    private final AtomicInteger countRequests = new AtomicInteger(); // positive while a step is queued or runs
    private final Map<Rule, Rejected> rejections = new ConcurrentHashMap<>();

    /** The last write that a rule has rejected. */
    public record Rejected(Usage usage, long nanos) {}

    PrefixQuotas(MvccStore store, Lessor lessor, Environment environment) {
        long keyBytes = environment.memory().share(MemoryBudget.Use.KEYS).limitBytes();
        leases = new LeaseQuota(lessor, environment.clock(), keyBytes);
        usage = new PrefixUsage(store);
        check = new QuotaCheck(store, usage);
        pool = environment.pools().compaction();
        clock = environment.clock();
        rejected = environment
                .metrics()
                .counter("quorate_prefix_quota_rejections_total", "Writes that a prefix quota has rejected.");
    }

    public void use(QuotaRules rules) {
        usage.use(rules);
        rejections.clear();
        count();
    }

    public boolean hasRules() {
        return !usage.rules().all().isEmpty();
    }

    /** Returns the usage that these keys count towards, which may read storage; without keys, the fullest prefixes. */
    public QuotaReport report(List<Bytes> keys) {
        QuotaRules rules = usage.rules();
        return new QuotaReport(rules.fingerprint(), rules.all(), keys.isEmpty() ? usage.fullest() : usage.of(keys));
    }

    public List<Usage> fullest() {
        return usage.fullest();
    }

    public @Nullable Rejected lastRejected(Rule rule) {
        return rejections.get(rule);
    }

    /** Called by the apply thread after it has published changes. */
    public void applied(List<RevisionChanges> changes) {
        if (usage.applied(changes)) {
            count();
        }
    }

    /** Called after a snapshot was installed. */
    public void restart() {
        if (hasRules()) {
            usage.restart();
            count();
        }
    }

    private void count() {
        if (countRequests.getAndIncrement() == 0) {
            submitStep();
        }
    }

    private void submitStep() {
        try {
            pool.execute(() -> {
                int served = countRequests.get();
                if (usage.count() || countRequests.addAndGet(-served) != 0) {
                    submitStep();
                }
            });
        } catch (RejectedExecutionException stopped) {
            countRequests.set(0);
        }
    }

    /**
     * Proposes a write unless a quota rejects it. Near a limit, the check waits for a read index, so that it sees each
     * acknowledged deletion. Only a caller with the permissions for the write learns of a limit.
     */
    public <R> CompletableFuture<R> admit(
            RequestOp request,
            KeyMemory.Permissions access,
            Replication replication,
            Supplier<CompletableFuture<R>> proposal) {
        if (!replication.proposals().mayLag() && check.surelyFits(request)) {
            return proposal.get();
        }
        LinearizableReads reads = replication.reads();
        return reads.confirm()
                .thenCompose(current -> access.permitted(
                        request,
                        () -> reads.readRows(
                                false, "", request, () -> check.rejection(request), () -> check.isShort(request))))
                .thenCompose(rejection -> rejection.isEmpty() ? proposal.get() : reject(rejection.get()));
    }

    /** Returns whether so many leases have no key that grants may be rejected. */
    public boolean limitsLeases() {
        return hasRules() && leases.isLimiting();
    }

    /** Proposes the grant of a lease, unless there are rules and its user has too many leases without keys. */
    public <R> CompletableFuture<R> admitLease(
            long id, Supplier<String> user, Supplier<CompletableFuture<R>> proposal) {
        if (!hasRules()) {
            return proposal.get();
        }
        String refusal = leases.refusal(user);
        if (refusal.isEmpty()) {
            return proposal.get().whenComplete((granted, failure) -> leases.granted(user, id));
        }
        rejected.add(1);
        String text = QuotaReport.EXCEEDED + refusal + "; reuse or revoke leases, as with \"quoratectl lease prune\"";
        return CompletableFuture.failedFuture(new EtcdException(StatusCode.FAILED_PRECONDITION, text).unprocessed());
    }

    private <R> CompletableFuture<R> reject(QuotaCheck.Rejection rejection) {
        rejected.add(1);
        rejections.put(rejection.usage().rule(), new Rejected(rejection.usage(), clock.monotonicNanos()));
        return CompletableFuture.failedFuture(rejection.error());
    }
}
