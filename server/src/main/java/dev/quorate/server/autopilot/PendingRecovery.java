/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.autopilot;

import dev.quorate.server.autopilot.decision.RecoveryDecision;
import dev.quorate.server.autopilot.decision.RecoveryDecision.Action;
import dev.quorate.server.autopilot.decision.RecoveryDecision.Refusal;
import dev.quorate.server.autopilot.decision.RecoveryDecision.Result;
import dev.quorate.server.autopilot.decision.RecoveryDecision.Trigger;
import dev.quorate.server.autopilot.state.Instance;
import dev.quorate.server.autopilot.state.Repair;
import dev.quorate.server.autopilot.state.Report;
import dev.quorate.server.autopilot.state.Survey;
import dev.quorate.server.datadir.RecoverRequests;
import dev.quorate.server.datadir.RecoverRequests.Request;
import dev.quorate.server.datadir.RecoverRequests.State;
import dev.quorate.server.node.Position;
import dev.quorate.server.node.SurvivorLog;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A recovery that listens to the other instances before it acts. Confined to the starting thread. */
final class PendingRecovery {
    private final Trigger trigger;
    private final SurvivorLog log;
    private final boolean exports;
    private final LocalInstance self;
    private final Steps steps;
    private final SeedCalls calls;
    private final RecoverRequests requests;
    private final SortedMap<String, Report> others = new TreeMap<>(); // an instance counts even if it falls silent

    private PendingRecovery(
            Trigger trigger,
            SurvivorLog log,
            LocalInstance self,
            Steps steps,
            SeedCalls calls,
            RecoverRequests requests) {
        this.trigger = trigger;
        this.log = log;
        this.self = self;
        this.steps = steps;
        this.calls = calls;
        this.requests = requests;
        exports = RecoveryDecision.cannotVote(self.isSeed(), log);
    }

    /**
     * Reads the log. Returns null after refusing a request of {@code quoratectl recover} for which it does not suffice.
     *
     * @throws AutopilotException if it does not suffice for {@code force-new-cluster}; nothing was written then
     */
    static @Nullable PendingRecovery begin(
            Trigger trigger, LocalInstance self, Steps steps, SeedCalls calls, InstanceStore store, boolean hasFormat) {
        Instance own = self.stored();
        Repair repair = own == null ? Repair.NONE : own.repair();
        boolean reads = trigger == Trigger.FLAG ? self.isSeed() : repair.equals(Repair.NONE);
        SurvivorLog log = reads ? store.readLog() : null;
        Refusal refusal = RecoveryDecision.ofOwnData(trigger, self.isSeed(), repair, log, hasFormat)
                .orElse(null);
        if (refusal != null) {
            String reason = Sentences.ownDataRefusal(refusal.reason(), repair);
            if (trigger == Trigger.FLAG) {
                throw new AutopilotException(SurvivorLog.REFUSED + reason);
            }
            store.requests().respond(requestOf(trigger), State.REFUSED, reason);
            return null;
        } else if (trigger != Trigger.FLAG) {
            store.requests().respond(requestOf(trigger), State.ACCEPTED, "listening for the other instances");
        }
        return new PendingRecovery(trigger, Objects.requireNonNull(log), self, steps, calls, store.requests());
    }

    static Trigger triggerOf(Request request) {
        return request == Request.CHECK ? Trigger.CHECK : Trigger.RECOVER;
    }

    private static Request requestOf(Trigger trigger) {
        return trigger == Trigger.CHECK ? Request.CHECK : Request.RECOVER;
    }

    /** Tells {@code quoratectl recover} what each instance has, and then the refusal or the plan. */
    static void respond(RecoverRequests requests, RecoveryDecision decision, Result result) {
        State state = switch (result.action()) {
            case REFUSE -> State.REFUSED;
            case DESCRIBE -> State.DONE;
            default -> State.ACCEPTED;
        };
        requests.respond(requestOf(decision.trigger()), state, Sentences.comparison(decision, result.refusal()));
    }

    SurvivorLog log() {
        return log;
    }

    List<String> unlistedUrls() {
        return RecoveryDecision.unlistedUrls(log, self.seeds());
    }

    /** Returns whether this instance may become the only voter. Thread-safe. */
    boolean mayForce() {
        return trigger != Trigger.CHECK && !exports;
    }

    /** Acts or refuses, and returns true; or returns false if it needs another round. */
    boolean decide(Survey survey, boolean hasListened) {
        others.putAll(calls.reports(survey));
        if (trigger == Trigger.FLAG) {
            others.keySet().retainAll(self.seeds().members().keySet());
        }
        RecoveryDecision decision =
                new RecoveryDecision(trigger, self.now(), Position.of(log, log.lastIndex()), exports, others, survey);
        Result result = decision.beforeRaft(log, self.seeds().members().size(), hasListened);
        Refusal refusal = result.refusal();
        if (result.action() == Action.LISTEN) {
            return false;
        } else if (trigger != Trigger.FLAG) {
            if (self.isForcing()) {
                steps.dropForce("quoratectl recover has decided in its place");
            }
            respond(requests, decision, result);
        } else if (refusal != null && result.action() == Action.STOP) {
            throw new AutopilotException(SurvivorLog.REFUSED + Sentences.refusal(refusal, decision));
        } else if (refusal != null) {
            steps.dropForce(Sentences.refusal(refusal, decision));
        }
        if (result.action() == Action.FORCE) {
            steps.force(log, trigger != Trigger.FLAG, survey);
        } else if (result.action() == Action.EXPORT) {
            steps.beginExport();
        }
        return true;
    }
}
