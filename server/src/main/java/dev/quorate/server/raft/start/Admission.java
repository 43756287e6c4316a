/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.logging.Logs;
import dev.quorate.member.problem.ProblemList;
import dev.quorate.member.runtime.AsyncDelays;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.StartWaits;
import dev.quorate.raft.spi.PeerCallNames;
import dev.quorate.raft.spi.PeerTransportProvider.Peers;
import dev.quorate.schema.MemberRecords;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.config.LaunchSettings;
import dev.quorate.server.raft.start.StartDecision.Outcome;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Keeps a listening member out of Raft while its {@link StartDecision} is to wait, and reports that wait.
 *
 * <p>Peers also tell a new member unasked that it has never started, because Raft works over connections that only one
 * side can open. Thread-safe.
 */
final class Admission implements ProblemList.Journal {
    private static final long TIMEOUT_MILLIS = 2_000;
    private static final long CONFIRM_MILLIS = 1_000;
    private static final long REPORT_MILLIS = 3_000;

    /** Call that tells a member that it has never started. etcd neither sends nor handles it. */
    private static final String CONFIRM = "confirm-new-member";

    private final Directory directory;
    private final LaunchSettings settings;
    private final Peers peers;
    private final Environment environment;
    private final AsyncDelays delays;
    private final CompletableFuture<Void> admitted = new CompletableFuture<>();
    private final Set<String> confirmed = new HashSet<>(); // the URLs of the senders; confined to the timer thread
    private Map<String, PeerAnswer> answers = Map.of(); // confined to the timer thread
    private volatile StartDecision decision;

    /** Called before the peer transport starts, with the decision that was taken until then. */
    Admission(Directory directory, LaunchSettings settings, StartDecision first, Peers peers, Environment environment) {
        this.directory = directory;
        this.settings = settings;
        this.peers = peers;
        this.environment = environment;
        delays = new AsyncDelays(environment.timer());
        decision = first;
        if (first.outcome() == Outcome.START) {
            admitted.complete(null);
        } else {
            peers.calls()
                    .handle(
                            CONFIRM,
                            request -> CompletableFuture.completedFuture(request)
                                    .thenApplyAsync(this::confirmed, environment.timer()));
        }
    }

    /** Completes when the member may take part in Raft. A refusal fails the member instead. */
    CompletionStage<Void> admitted() {
        return admitted;
    }

    /**
     * Called when the peer transport listens.
     *
     * @param members returns the answer of this member to {@link PeerCallNames#MEMBERS}
     */
    void start(PeerSurvey survey, StartWaits waits, Supplier<CompletionStage<Bytes>> members) {
        confirmToPeers(members);
        if (admitted.isDone()) {
            return;
        }
        Logs.of(Admission.class).info("waiting for peers to confirm that this member is new");
        long reportAt = survey.millis() + REPORT_MILLIS;
        waits.describeBy(() -> admitted.isDone() ? "" : decision.cause() + "; " + decision.remedy());
        environment
                .problems()
                .watch(() -> admitted.isDone() || survey.millis() < reportAt ? List.of() : List.of(problem()), this);
        var _ = survey.ask(directory.peerUrls(), TIMEOUT_MILLIS, this::update);
    }

    private Problem problem() {
        StartDecision now = decision;
        return ProblemCode.MEMBERS_BOOTSTRAP_WAITS
                .of("it is new, and does not vote until it has " + now.cause())
                .withRemedy(now.remedy());
    }

    /** The names of the awaited peers and the remedy can change. An error text alone is not logged again. */
    @Override
    public void lasts(Problem before, Problem now) {
        if (!before.remedy().equals(now.remedy())
                || !withoutErrors(before.cause()).equals(withoutErrors(now.cause()))) {
            begun(now);
        }
    }

    private static String withoutErrors(String cause) {
        return cause.replaceAll(" \\(.*?\\)( and |$)", "$1");
    }

    private Bytes confirmed(Bytes request) {
        directory.others().stream()
                .filter(peer ->
                        request.equals(confirmation(peer.id(), directory.ids().memberId())))
                .forEach(peer -> confirmed.addAll(peer.peerUrls()));
        update(answers);
        return Bytes.EMPTY;
    }

    /** Returns whether the wait is over. A late answer is ignored: by then this member may have published itself. */
    private boolean update(Map<String, PeerAnswer> latest) {
        if (admitted.isDone()) {
            return true;
        }
        answers = latest;
        Map<String, PeerAnswer> all = new HashMap<>(latest);
        PeerAnswer unasked =
                new PeerAnswer("", directory.ids().clusterId(), directory.members(), Set.of(), Bytes.EMPTY, "");
        confirmed.forEach(
                url -> all.merge(url, unasked, (asked, _) -> asked.silence().isEmpty() ? asked : unasked));
        decision = StartDecision.of(directory, settings.config(), settings.program(), all, true);
        if (decision.outcome() == Outcome.START) {
            admitted.complete(null);
        } else if (decision.outcome() == Outcome.REFUSE) {
            BootException refusal = new BootException(decision.cause());
            admitted.completeExceptionally(refusal);
            environment.faults().fail(refusal);
        }
        return admitted.isDone();
    }

    /** Tells each connected initial member that it has never started, until all have. */
    private void confirmToPeers(Supplier<CompletionStage<Bytes>> members) {
        var _ = delays.afterMillis(CONFIRM_MILLIS)
                .thenRun(() -> members.get().thenApply(this::confirm).whenComplete((pending, failure) -> {
                    if (failure != null || pending) {
                        confirmToPeers(members);
                    }
                }));
    }

    /** Returns whether an initial member has not started. Members that were added later have no name until they do. */
    private boolean confirm(Bytes members) {
        long self = directory.ids().memberId();
        Set<Long> started = MemberRecords.startedIds(members);
        List<Long> pending = MemberRecords.decodeList(members).stream()
                .filter(member -> !member.name().isEmpty())
                .map(Member::id)
                .filter(id -> id != self && !started.contains(id))
                .toList();
        for (long id : pending) {
            if (peers.transport().connectedNanos(id) >= 0) { // a failed call is retried in the next round
                peers.calls().call(id, CONFIRM, confirmation(self, id), TimeUnit.MILLISECONDS.toNanos(CONFIRM_MILLIS));
            }
        }
        return !pending.isEmpty();
    }

    private Bytes confirmation(long from, long to) {
        return Bytes.utf8(Long.toHexString(directory.ids().clusterId()) + " " + Long.toHexString(from) + " "
                + Long.toHexString(to));
    }
}
