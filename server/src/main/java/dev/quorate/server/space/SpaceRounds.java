/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.space;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.AlarmAction;
import dev.quorate.api.model.AlarmRequest;
import dev.quorate.api.model.AlarmType;
import dev.quorate.log.Logs;
import dev.quorate.server.app.Member;
import dev.quorate.server.autopilot.Actions;
import dev.quorate.server.runtime.RetriedWork;
import dev.quorate.server.space.SpaceDecision.Step;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;

/**
 * The leader's part: asks all members in contact for their usage, and carries out the decision. It does nothing while
 * one of them does not answer. Confined to the thread of {@link SpaceCare}.
 */
final class SpaceRounds {
    /** The request is empty, or the term of a leader that orders a defragmentation. The response is a usage. */
    static final String CALL = "autopilot-space";

    private static final Logger LOG = Logs.of(SpaceRounds.class);
    private static final long BUSY_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final CompletableFuture<?> DONE = CompletableFuture.completedFuture(null);

    private final RetriedWork rounds = new RetriedWork(LOG, "look after the space of the members");
    private final Member member;
    private final long ownId;
    private final LocalSpace local;
    private final Actions actions;
    private final Executor thread;
    private boolean running;
    private boolean idle;
    private boolean reportedFull;
    private long startNanos;

    SpaceRounds(Member member, LocalSpace local, Actions actions, Executor thread, long now) {
        this.member = member;
        this.local = local;
        this.actions = actions;
        this.thread = thread;
        ownId = member.settings().memberId();
        startNanos = now;
    }

    /** Starts a round if one is due. Called only on the leader. */
    void tick(long now) {
        if (running || now - startNanos < (idle && !local.hasAlarm() ? IDLE_NANOS : BUSY_NANOS)) {
            return;
        }
        running = true;
        idle = true;
        startNanos = now;
        long term = member.replication().consensus().status().term();
        SortedMap<Long, Usage> answers = new ConcurrentSkipListMap<>();
        var unused = CompletableFuture.allOf(member.membership().members().stream()
                        .map(other -> other.id())
                        .filter(id -> id != ownId
                                && member.replication().connections().isConnected(id))
                        .map(id -> ask(id, Bytes.EMPTY).thenAccept(usage -> answers.put(id, usage)))
                        .toArray(CompletableFuture<?>[]::new))
                .thenComposeAsync(all -> decide(new TreeMap<>(answers), term), thread)
                .whenComplete((done, failure) -> thread.execute(() -> {
                    running = false;
                    rounds.report(failure);
                }));
    }

    private CompletableFuture<Usage> ask(long id, Bytes request) {
        long timeoutNanos = TimeUnit.MILLISECONDS.toNanos(member.settings().requestTimeoutMillis());
        return member.replication()
                .calls()
                .call(id, CALL, request, timeoutNanos)
                .thenApply(Usage::decode)
                .exceptionally(failure -> {
                    throw new IllegalStateException(
                            nameOf(id) + " does not report its space; all members need the autopilot",
                            EtcdException.causeOf(failure));
                })
                .toCompletableFuture();
    }

    private CompletableFuture<?> decide(SortedMap<Long, Usage> members, long term) {
        var status = member.replication().consensus().status();
        if (!status.isLeader() || status.term() != term) {
            return DONE;
        }
        members.put(ownId, local.usage());
        SpaceDecision decision = SpaceDecision.of(members, ownId, local.hasAlarm());
        long id = decision.memberId();
        idle = decision.step() == Step.NOTHING;
        if (decision.step() == Step.DEFRAGMENT && id != ownId) {
            return ask(id, order(term));
        } else if (decision.step() == Step.DEFRAGMENT) {
            local.defragment();
        } else if (decision.step() == Step.CLEAR_ALARM) {
            return clearAlarm();
        } else if (decision.step() == Step.STAY_FULL && !reportedFull) {
            reportedFull = true;
            LOG.atWarn()
                    .addKeyValue("member", nameOf(id))
                    .addKeyValue(
                            "space", Objects.requireNonNull(members.get(id)).describe())
                    .addKeyValue("remedy", "delete keys, or raise the quota or the size of the volume")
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
                                        "every member in contact has room"),
                                thread))
                .toArray(CompletableFuture<?>[]::new));
    }

    private String nameOf(long id) {
        var known = member.membership().member(id);
        return known == null || known.name().isEmpty() ? Long.toHexString(id) : known.name();
    }
}
