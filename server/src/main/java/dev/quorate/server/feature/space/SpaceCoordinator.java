/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.space;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.AlarmAction;
import dev.quorate.api.model.AlarmRequest;
import dev.quorate.api.model.AlarmType;
import dev.quorate.logging.Logs;
import dev.quorate.member.app.Member;
import dev.quorate.member.runtime.RetriedWork;
import dev.quorate.server.feature.Actions;
import dev.quorate.server.feature.space.SpaceDecision.Step;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The leader's part: asks all reachable voters for their usage, and carries out the decision. While one of them does
 * not answer, it only compacts. Learners are not asked. Confined to the thread of {@link SpaceReclaimer}.
 */
final class SpaceCoordinator {
    /** The request is empty, or the term of a leader that orders a defragmentation. The response is a usage. */
    static final String CALL = "autopilot-space";

    private static final Logger LOG = Logs.of(SpaceCoordinator.class);
    private static final long BUSY_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final CompletableFuture<?> DONE = CompletableFuture.completedFuture(null);

    final RetriedWork rounds = new RetriedWork(LOG, "reclaim the space of the voters");
    private final Member member;
    private final long ownId;
    private final SpaceMonitor local;
    private final Actions actions;
    private final Executor thread;
    private final Runnable discardHistory;
    private boolean running;
    private boolean idle;
    private boolean reportedFull;
    private long startNanos;

    SpaceCoordinator(
            Member member, SpaceMonitor local, Actions actions, Executor thread, Runnable discardHistory, long now) {
        this.discardHistory = discardHistory;
        this.member = member;
        this.local = local;
        this.actions = actions;
        this.thread = thread;
        ownId = member.settings().memberId();
        startNanos = now;
    }

    /** Starts a round if one is due. Called only on the leader. */
    void tick(long now) {
        boolean full = local.hasAlarm() || member.state().keyMemory().problem().isPresent();
        if (running || now - startNanos < (idle && !full ? IDLE_NANOS : BUSY_NANOS)) {
            return;
        }
        running = true;
        idle = true;
        startNanos = now;
        long term = member.replication().consensus().status().term();
        SortedMap<Long, SpaceUsage> answers = new ConcurrentSkipListMap<>();
        var round = CompletableFuture.allOf(member.membership().voters().stream()
                        .map(other -> other.id())
                        .filter(id -> id != ownId
                                && member.replication().connections().isConnected(id))
                        .map(id -> ask(id, Bytes.EMPTY).thenAccept(usage -> answers.put(id, usage)))
                        .toArray(CompletableFuture<?>[]::new))
                .handleAsync((all, failure) -> decide(new TreeMap<>(answers), term, failure), thread)
                .thenCompose(step -> step);
        local.whenDone(round, (done, failure) -> {
            running = false;
            rounds.report(failure);
        });
    }

    private CompletableFuture<SpaceUsage> ask(long id, Bytes request) {
        long timeoutNanos = TimeUnit.MILLISECONDS.toNanos(member.settings().requestTimeoutMillis());
        return member.replication()
                .calls()
                .call(id, CALL, request, timeoutNanos)
                .thenApply(SpaceUsage::decode)
                .exceptionally(failure -> {
                    throw new IllegalStateException(
                            nameOf(id) + " does not report its space; all voters need the autopilot",
                            EtcdException.causeOf(failure));
                })
                .toCompletableFuture();
    }

    private CompletableFuture<?> decide(
            SortedMap<Long, SpaceUsage> members, long term, @Nullable Throwable unanswered) {
        var status = member.replication().consensus().status();
        if (!status.isLeader() || status.term() != term) {
            return DONE;
        }
        SpaceUsage own = local.usage();
        members.put(ownId, own);
        if (member.state().keyMemory().hasSupersededVersions()
                && SpaceDecision.needsCompaction(members.values(), own, local.hasAlarm())) {
            discardHistory.run();
        }
        if (unanswered != null) {
            return CompletableFuture.failedFuture(unanswered);
        }
        SpaceDecision decision = SpaceDecision.of(members, ownId, local.hasAlarm());
        long id = decision.memberId();
        idle = decision.step() == Step.NOTHING && members.values().stream().noneMatch(SpaceUsage::keysFull);
        if (decision.step() == Step.DEFRAGMENT && id != ownId) {
            return ask(id, order(term));
        } else if (decision.step() == Step.DEFRAGMENT) {
            local.defragment();
        } else if (decision.step() == Step.CLEAR_ALARM) {
            return clearAlarm();
        } else if (decision.step() == Step.STAY_FULL && !reportedFull) {
            reportedFull = true;
            SpaceUsage full = Objects.requireNonNull(members.get(id));
            LOG.atWarn()
                    .addKeyValue("member", nameOf(id))
                    .addKeyValue("space", full.describe())
                    .addKeyValue("remedy", full.remedy())
                    .log("the store is full and refuses new writes; the alarm ends by itself when it has room");
        }
        reportedFull &= local.hasAlarm();
        return DONE;
    }

    static Bytes order(long term) {
        return Bytes.utf8(Long.toString(term));
    }

    private CompletableFuture<?> clearAlarm() {
        reportedFull = false;
        return CompletableFuture.allOf(member.state().alarms().get(AlarmType.NOSPACE).stream()
                .map(alarm -> member.maintenance()
                        .alarm(new AlarmRequest(AlarmAction.DEACTIVATE, alarm.memberId(), AlarmType.NOSPACE))
                        .thenRunAsync(
                                () -> actions.report(
                                        Actions.Kind.CLEAR_ALARM,
                                        nameOf(alarm.memberId()),
                                        "every reachable voter has space"),
                                thread))
                .toArray(CompletableFuture<?>[]::new));
    }

    private String nameOf(long id) {
        var known = member.membership().member(id);
        return known == null || known.name().isEmpty() ? Long.toHexString(id) : known.name();
    }
}
