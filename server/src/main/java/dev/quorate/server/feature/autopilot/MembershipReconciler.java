/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.Member;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.member.replication.Replication;
import dev.quorate.membership.AutopilotDecision;
import dev.quorate.membership.AutopilotDecision.Action;
import dev.quorate.membership.MembershipChange;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.MemberProgress;
import dev.quorate.schema.MemberRecords;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.feature.Actions;
import dev.quorate.server.feature.autopilot.state.Instance;
import dev.quorate.server.feature.autopilot.state.Instance.Stage;
import dev.quorate.server.feature.autopilot.state.Obstacle;
import dev.quorate.server.feature.autopilot.state.Survey;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** On the leader, gathers the facts for the {@link AutopilotDecision}, and proposes its changes. Thread-safe. */
final class MembershipReconciler {
    private static final Logger LOG = Logs.of(MembershipReconciler.class);
    private static final int STABLE_ELECTIONS = 3;
    private static final int APPLICANT_ELECTIONS = 5;
    private static final int SURVEY_ELECTIONS = 3;
    private static final int APPLICANTS_MAX = 256;

    private final SeedCalls seeds;
    private final Notices notices;
    private final Executor timer;
    private final LocalInstance self;
    private final Actions actions;
    private final dev.quorate.member.app.Member member;
    private final Replication replication;

    // Guarded by this.
    private final Map<Long, Applicant> applicants = new TreeMap<>();
    private final Set<String> reported = new HashSet<>(); // instances that have reported the same seeds as ours
    private boolean agreedElsewhere;
    private @Nullable AutopilotDecision view;
    private Optional<String> hindrance = Optional.empty(); // why the leader changes nothing at all

    // Confined to the timer.
    private @Nullable MemberContacts contacts;
    private @Nullable Survey survey;
    private long surveyMillis;
    private boolean asking;
    private boolean changing;

    private record Applicant(Member member, long askedMillis) {}

    MembershipReconciler(
            LocalInstance self,
            SeedCalls seeds,
            Notices notices,
            Autopilot.Ports ports,
            dev.quorate.member.app.Member member) {
        this.self = self;
        this.seeds = seeds;
        this.notices = notices;
        this.member = member;
        timer = ports.timer();
        actions = ports.actions();
        replication = member.replication();
        reported.add(self.config().name());
    }

    /**
     * Records a report from an instance that has the same settings, and belongs to this cluster or to none. If that
     * instance asks to join, returns why the leader does not admit it yet.
     */
    synchronized Obstacle heard(Instance other) {
        reported.add(other.name());
        agreedElsewhere |= self.hasAgreed(other);
        if (other.lists(self.now().id()) && member.membership().member(other.id()) != null) {
            self.learnForks(other.lineage());
        }
        AutopilotDecision now = view;
        if (now == null || (other.stage() != Stage.EMPTY && other.stage() != Stage.REJOINING)) {
            return Obstacle.NONE;
        } else if (refusesJoins()) {
            return Obstacle.blocked(
                    "with authentication enabled, a join needs a verified certificate: " + Sentences.PEER_TLS_REMEDY);
        }
        Member learner = new Member(other.id(), other.name(), other.self().peerUrls(), List.of(), true);
        if (applicants.size() < APPLICANTS_MAX || applicants.containsKey(other.id())) {
            applicants.put(other.id(), new Applicant(learner, seeds.millis()));
        }
        return hindrance.or(() -> now.obstacle(learner)).map(Obstacle::blocked).orElse(Obstacle.NONE);
    }

    boolean refusesJoins() {
        return member.isAuthEnabled() && !verifiesPeers(self.config());
    }

    static boolean verifiesPeers(MemberConfig config) {
        return config.get(Flags.PEER_TLS.clientCertAuth)
                && config.get(Flags.LISTEN_PEER_URLS).stream()
                        .allMatch(url -> url.startsWith("https:") || url.startsWith("unixs:"));
    }

    synchronized boolean isHindered() {
        return hindrance.isPresent();
    }

    private synchronized boolean hasAgreement() {
        return agreedElsewhere || reported.containsAll(self.seeds().members().keySet());
    }

    void tick() {
        if (!self.hasAgreed(self.now()) && hasAgreement()) {
            self.agree();
            survey = null; // so that a new round of calls passes the agreement on
        }
        // The term is 0 until this member leads, and has applied the changes of all earlier leaders.
        long term = replication.leaders().primaryTerm();
        if (term == 0) {
            contacts = null;
            resign();
            return;
        }
        if (contacts == null || contacts.term != term) {
            contacts = new MemberContacts(term, self.now().id(), self.electionMillis());
            survey = null;
        }
        MemberContacts current = contacts;
        replication.consensus().progress().thenAccept(progress -> timer.execute(() -> decide(current, progress)));
    }

    private synchronized void resign() {
        view = null;
        hindrance = Optional.empty();
        applicants.clear();
    }

    private void decide(MemberContacts current, List<MemberProgress> progress) {
        if (progress.isEmpty() || !current.equals(contacts)) {
            return;
        }
        long now = seeds.millis();
        long checkedIndex = replication.catchUp().appliedIndex();
        AutopilotDecision decision = look(current, progress, now);
        Optional<Action> action = decision.next();
        boolean agreed = self.hasAgreed(self.now());
        Survey last = survey;
        boolean fresh = last != null && now - surveyMillis < SURVEY_ELECTIONS * self.electionMillis();
        boolean paused = last != null && (!agreed || !last.refusals().isEmpty());
        // The leader asks the seeds before each change, since one of them may have turned the autopilot off.
        boolean due = !fresh && (last == null || paused || action.isPresent());
        // The leader also keeps asking while a voter is missing. The answers show when a new seed has applied its log.
        // The calls tell a wiped seed that this cluster exists, even if that seed lists only itself as a seed.
        boolean lacksVoters = decision.peers().stream()
                        .filter(peer -> peer.inContact() && !peer.member().learner())
                        .count()
                < Math.max(
                        member.membership().voters().size(),
                        self.seeds().members().size());
        boolean watches = lacksVoters || decision.obstacle().isPresent();
        if (!asking && (due || (watches && now - surveyMillis >= self.electionMillis()))) {
            asking = true;
            seeds.survey(this::surveyed);
        }
        Optional<String> text =
                last != null && paused ? Optional.of(Sentences.disagreement(last, self.now())) : decision.obstacle();
        if (action.isPresent() && !(action.get().change() instanceof MembershipChange.Promote)) {
            text = text.or(replication::disagreement);
        }
        synchronized (this) {
            hindrance = text;
        }
        if (text.isPresent()) {
            notices.waitFor("a cluster that it may change, but " + text.get(), "");
        } else if (fresh && !changing && action.isPresent()) {
            propose(action.get(), decision, checkedIndex, current.term);
        }
    }

    private synchronized AutopilotDecision look(MemberContacts current, List<MemberProgress> progress, long now) {
        applicants
                .values()
                .removeIf(one -> now - one.askedMillis > APPLICANT_ELECTIONS * self.electionMillis()
                        || member.membership().member(one.member.id()) != null
                        || member.membership().isRemoved(one.member.id()));
        MemberConfig config = self.config();
        long commit = replication.consensus().status().commitIndex();
        AutopilotDecision decision = new AutopilotDecision(
                self.seeds().members(),
                current.sample(member.membership().members(), progress, caughtUp(), commit, now),
                applicants.values().stream().map(Applicant::member).toList(),
                config.autopilotLearnersMax(),
                STABLE_ELECTIONS * self.electionMillis(),
                config.get(Flags.AUTOPILOT_REMOVE_AFTER).toMillis());
        view = decision;
        return decision;
    }

    /** Returns the seeds that report to have applied their log. Raft shows the leader only what they have received. */
    private Set<Long> caughtUp() {
        return Stream.ofNullable(survey)
                .flatMap(last -> last.answers().values().stream())
                .filter(seed -> seed.instance().stage() == Stage.MEMBER
                        && !seed.status().applying())
                .map(seed -> seed.instance().id())
                .collect(Collectors.toSet());
    }

    private void surveyed(Survey result) {
        asking = false;
        survey = result;
        surveyMillis = seeds.millis();
        long clusterId = self.now().clusterId();
        result.instances()
                .filter(seed -> seed.clusterId() == 0 || seed.clusterId() == clusterId)
                .forEach(this::heard);
    }

    private void propose(Action action, AutopilotDecision decision, long checkedIndex, long term) {
        Member subject = action.member();
        Actions.Kind kind = Actions.Kind.REMOVE;
        ConfChange.Type type = ConfChange.Type.REMOVE_NODE;
        Bytes context = Bytes.EMPTY;
        if (action.change() instanceof MembershipChange.Add) {
            kind = Actions.Kind.ADD;
            type = ConfChange.Type.ADD_LEARNER_NODE;
            context = MemberRecords.encodeLearner(
                    subject, decision.learnersMax() + decision.peers().size());
        } else if (action.change() instanceof MembershipChange.Promote) {
            kind = Actions.Kind.PROMOTE;
            type = ConfChange.Type.ADD_NODE;
            context = MemberRecords.encodeContext(
                    new MemberRecords.Context(new Member(subject.id(), "", List.of(), List.of(), false), true));
        }
        Actions.Kind done = kind;
        changing = true;
        replication
                .proposals()
                .proposeConfChange(type, subject.id(), context, checkedIndex, term)
                .whenComplete((outcome, failure) -> timer.execute(() -> {
                    changing = false;
                    Throwable error = outcome == null ? failure : outcome.error();
                    if (error == null) {
                        actions.report(done, AutopilotDecision.describe(subject), action.reason());
                    } else {
                        LOG.atWarn()
                                .addKeyValue("subject", AutopilotDecision.describe(subject))
                                .addKeyValue("error", FailureText.of(EtcdException.causeOf(error)))
                                .log("autopilot failed to change the membership; the leader decides again");
                    }
                }));
    }
}
