/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot;

import dev.quorate.server.datadir.RecoverRequests.Request;
import dev.quorate.server.datadir.RecoverRequests.State;
import dev.quorate.server.feature.autopilot.decision.IdentityDecision;
import dev.quorate.server.feature.autopilot.decision.IntactCopy;
import dev.quorate.server.feature.autopilot.decision.RecoveryDecision;
import dev.quorate.server.feature.autopilot.decision.RecoveryDecision.Action;
import dev.quorate.server.feature.autopilot.decision.RecoveryDecision.Refusal;
import dev.quorate.server.feature.autopilot.decision.RecoveryDecision.Result;
import dev.quorate.server.feature.autopilot.decision.RecoveryDecision.Trigger;
import dev.quorate.server.feature.autopilot.state.Instance;
import dev.quorate.server.feature.autopilot.state.Repair;
import dev.quorate.server.feature.autopilot.state.Report;
import dev.quorate.server.feature.autopilot.state.Survey;
import dev.quorate.server.raft.SurvivorLog;
import dev.quorate.server.timeline.Position;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A recovery that listens to the other instances before it acts. Only {@link #mayForce} is thread-safe. */
final class PendingRecovery {
    private final Trigger trigger;
    private final @Nullable SurvivorLog log;
    private final @Nullable IntactCopy copy; // used instead of the log in place
    private final Position end;
    private final boolean exports;
    private final Autopilot.Parts parts;
    private final LocalInstance self;
    // The latest report of each instance. A report is kept even if its sender stops answering.
    private final SortedMap<String, Report> others = new TreeMap<>();

    private PendingRecovery(
            Trigger trigger, Autopilot.Parts parts, @Nullable SurvivorLog log, @Nullable IntactCopy copy) {
        this.trigger = trigger;
        this.parts = parts;
        this.log = log;
        this.copy = copy;
        self = parts.self();
        end = log == null ? Objects.requireNonNull(parts.copies().endLaterThan(Position.START)) : endOf(log);
        exports = log == null || RecoveryDecision.cannotVote(self.isSeed(), log);
    }

    /**
     * Checks the data, and reads the log. Returns null after refusing a request of {@code quoratectl recover} for which
     * the data does not suffice.
     *
     * @throws AutopilotException if the data does not suffice for {@code force-new-cluster}; nothing has been written
     *     then
     */
    static @Nullable PendingRecovery begin(Trigger trigger, Autopilot.Parts parts, boolean hasFormat) {
        LocalInstance self = parts.self();
        InstanceStore store = parts.ports().store();
        Repair repair = self.stored() == null ? Repair.NONE : self.now().repair();
        if (trigger != Trigger.FLAG) {
            store.requests().respond(requestOf(trigger), State.ACCEPTED, "checking the data");
            parts.copies().check(true);
        }
        boolean reads = trigger == Trigger.FLAG
                ? self.isSeed()
                : repair.equals(Repair.NONE) || parts.copies().isOwnDataIntact();
        SurvivorLog log = reads ? store.readLog() : null;
        IntactCopy copy = parts.copies()
                .laterThan(log == null ? Position.START : endOf(log))
                .filter(later -> trigger != Trigger.FLAG && later.place() != null)
                .orElse(null);
        Refusal refusal = RecoveryDecision.ofOwnData(trigger, self.isSeed(), repair, log, copy != null, hasFormat)
                .orElse(null);
        if (refusal != null) {
            String reason = Sentences.ownDataRefusal(refusal.reason(), repair);
            if (trigger == Trigger.FLAG) {
                throw new AutopilotException(SurvivorLog.REFUSED + reason);
            }
            store.requests()
                    .respond(
                            requestOf(trigger),
                            State.REFUSED,
                            Sentences.copies(store.readAside().keySet()) + reason);
            return null;
        } else if (trigger != Trigger.FLAG) {
            store.requests().respond(requestOf(trigger), State.ACCEPTED, Sentences.listening(copy));
        }
        return new PendingRecovery(trigger, parts, copy == null ? log : null, copy);
    }

    private static Position endOf(SurvivorLog log) {
        return log.positionOf(log.lastIndex());
    }

    static Trigger triggerOf(Request request) {
        return request == Request.CHECK ? Trigger.CHECK : Trigger.RECOVER;
    }

    private static Request requestOf(Trigger trigger) {
        return trigger == Trigger.CHECK ? Request.CHECK : Request.RECOVER;
    }

    /** Tells {@code quoratectl recover} what each instance has, and then the refusal or the plan. */
    static void respond(InstanceStore store, RecoveryDecision decision, Result result) {
        State state = switch (result.action()) {
            case REFUSE -> State.REFUSED;
            case DESCRIBE -> State.DONE;
            default -> State.ACCEPTED;
        };
        String text = Sentences.copies(store.readAside().keySet()) + Sentences.comparison(decision, result.refusal());
        store.requests().respond(requestOf(decision.trigger()), state, text);
    }

    /** Returns the log in place; null if the recovery uses an {@link IntactCopy} instead. */
    @Nullable
    SurvivorLog log() {
        return log;
    }

    List<String> unlistedUrls() {
        return log == null ? List.of() : RecoveryDecision.unlistedUrls(log, self.seeds());
    }

    /** Returns whether this instance may become the only voter. */
    boolean mayForce() {
        return trigger != Trigger.CHECK && !exports;
    }

    /**
     * Carries out or refuses the recovery, and returns true. Returns false if another round of calls is needed first.
     */
    boolean decide(Survey survey, boolean hasListened) {
        Steps steps = parts.steps();
        others.putAll(parts.calls().reports(survey));
        if (trigger == Trigger.FLAG) {
            others.values().removeIf(other -> isLearner(other.instance()));
        }
        RecoveryDecision decision = new RecoveryDecision(
                trigger,
                self.now(),
                end,
                exports,
                others,
                survey,
                parts.ports().store().readVerdicts(copy == null ? null : copy.place()));
        Result result = decision.beforeRaft(log, self.seeds().members().size(), self.hasMoved(), hasListened);
        Refusal refusal = result.refusal();
        if (result.action() == Action.LISTEN) {
            return false;
        } else if (trigger != Trigger.FLAG) {
            if (self.isForcing() && trigger == Trigger.RECOVER) {
                steps.dropForce("quoratectl recover has decided in its place");
            }
            respond(parts.ports().store(), decision, result);
        } else if (refusal != null && result.action() == Action.STOP) {
            throw new AutopilotException(SurvivorLog.REFUSED + Sentences.refusal(refusal, decision));
        } else if (refusal != null) {
            steps.dropForce(Sentences.refusal(refusal, decision));
        }
        if (result.action() == Action.FORCE) {
            steps.force(Objects.requireNonNull(log), trigger != Trigger.FLAG, survey);
        } else if (result.action() == Action.EXPORT) {
            steps.beginExport(copy);
        }
        return true;
    }

    /** A voter that is missing from the list of seeds still belongs to a quorum. */
    private boolean isLearner(Instance other) {
        return !other.isSeedOf(self.seeds())
                && !other.votes()
                && (log == null || !IdentityDecision.isVoterIn(log, other.id()));
    }
}
