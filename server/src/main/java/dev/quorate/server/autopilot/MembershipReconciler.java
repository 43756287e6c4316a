/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.autopilot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.Member;
import dev.quorate.api.text.FailureText;
import dev.quorate.log.Logs;
import dev.quorate.membership.AutopilotDecision;
import dev.quorate.membership.AutopilotDecision.Action;
import dev.quorate.membership.MembershipChange;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.MemberProgress;
import dev.quorate.schema.MemberRecords;
import dev.quorate.server.autopilot.Instance.Stage;
import dev.quorate.server.config.AutopilotConfig;
import dev.quorate.server.config.PeerConfig;
import dev.quorate.server.replication.Replication;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Gathers the view of a leader, and carries out the {@link AutopilotDecision}, one change at a time. Thread-safe. */
final class MembershipReconciler {
    static final String PEER_TLS_REMEDY =
            "give all instances https peer URLs, peer-trusted-ca-file and peer-client-cert-auth,"
                    + " see \"Change the peer URLs\" in docs/operators/autopilot.md";

    private static final Logger LOG = Logs.of(MembershipReconciler.class);
    private static final int STABLE_ELECTIONS = 3;
    private static final int APPLICANT_ELECTIONS = 5;
    private static final int SURVEY_ELECTIONS = 3;
    private static final int APPLICANTS_MAX = 256;

    private final SeedCalls seeds;
    private final LocalInstance self;
    private final Actions actions;
    private final dev.quorate.server.app.Member member;
    private final Replication replication;

    // Guarded by this.
    private final Map<Long, Applicant> applicants = new TreeMap<>();
    private final Set<String> reported = new HashSet<>(); // seeds that have reported the list of this instance
    private boolean agreedElsewhere;
    private @Nullable AutopilotDecision view;
    private String hindrance = "";

    // Confined to the timer.
    private @Nullable MemberContacts contacts;
    private @Nullable SeedResponses survey;
    private long surveyMillis;
    private boolean asking;
    private boolean changing;

    private record Applicant(Member member, long askedMillis) {}

    MembershipReconciler(SeedCalls seeds, dev.quorate.server.app.Member member) {
        this.seeds = seeds;
        actions = seeds.actions;
        this.member = member;
        self = seeds.self;
        replication = member.replication();
        reported.add(self.config().name());
    }

    /** Called for each instance of this cluster or of none, with the same settings. Returns why it has to wait. */
    synchronized String heard(Instance other) {
        reported.add(other.self().name());
        agreedElsewhere |= self.hasAgreed(other);
        if (other.lists(self.now().id()) && member.membership().member(other.id()) != null) {
            self.learnForks(other.history());
        }
        AutopilotDecision now = view;
        if (now == null || (other.stage() != Stage.EMPTY && other.stage() != Stage.REJOINING)) {
            return "";
        } else if (refusesJoins()) {
            return "with authentication enabled, a join needs a verified certificate: " + PEER_TLS_REMEDY;
        }
        Member learner =
                new Member(other.id(), other.self().name(), other.self().peerUrls(), List.of(), true);
        if (applicants.size() < APPLICANTS_MAX || applicants.containsKey(other.id())) {
            applicants.put(other.id(), new Applicant(learner, seeds.millis()));
        }
        return hindrance.isEmpty() ? now.obstacle(learner).orElse("") : hindrance;
    }

    boolean refusesJoins() {
        return member.isAuthEnabled() && !verifiesPeers(self.config().peers());
    }

    private static boolean verifiesPeers(PeerConfig peers) {
        return peers.tls().settings().rules().clientsRequired()
                && peers.listenUrls().stream().allMatch(url -> url.startsWith("https:") || url.startsWith("unixs:"));
    }

    synchronized boolean isHindered() {
        return !hindrance.isEmpty();
    }

    private synchronized boolean hasAgreement() {
        return agreedElsewhere || reported.containsAll(self.seeds().members().keySet());
    }

    void tick() {
        if (!self.hasAgreed(self.now()) && hasAgreement()) {
            self.agree();
            survey = null; // the next one tells the other seeds
        }
        long term = replication.leaders().primaryTerm(); // from then on, the changes of earlier leaders are applied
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
        replication.consensus().progress().thenAccept(progress -> seeds.timer.execute(() -> decide(current, progress)));
    }

    private synchronized void resign() {
        view = null;
        hindrance = "";
        applicants.clear();
    }

    private void decide(MemberContacts current, List<MemberProgress> progress) {
        if (progress.isEmpty() || !current.equals(contacts)) {
            return;
        }
        long now = seeds.millis();
        AutopilotDecision decision = look(current, progress, now);
        Optional<Action> action = decision.next();
        boolean agreed = self.hasAgreed(self.now());
        SeedResponses last = survey;
        boolean fresh = last != null && now - surveyMillis < SURVEY_ELECTIONS * self.electionMillis();
        boolean paused = last != null && (!agreed || !last.refusals().isEmpty());
        // An idle cluster is not asked. Before a change it is, since a seed may have turned the autopilot off.
        boolean due = !fresh && (last == null || paused || action.isPresent());
        // A seed that does not vote may have applied its log by now, or belong to another history. During a change of
        // the seeds, one that is out of contact may be empty and alone in its list, so it must learn of this cluster.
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
        String text = last != null && paused
                ? last.conflict(self.now())
                        .map(Throwable::getMessage)
                        .orElse("not all seeds have reported the same initial-cluster: " + last.describe())
                : decision.obstacle().orElse("");
        synchronized (this) {
            hindrance = text;
        }
        if (!text.isEmpty()) {
            seeds.waitFor("a cluster that it may change, but " + text);
        } else if (fresh && !changing && action.isPresent()) {
            propose(action.get(), decision, current.term);
        }
    }

    private synchronized AutopilotDecision look(MemberContacts current, List<MemberProgress> progress, long now) {
        applicants
                .values()
                .removeIf(one -> now - one.askedMillis > APPLICANT_ELECTIONS * self.electionMillis()
                        || member.membership().member(one.member.id()) != null
                        || member.membership().isRemoved(one.member.id()));
        AutopilotConfig config = self.config().cluster().autopilot();
        long commit = replication.consensus().status().commitIndex();
        AutopilotDecision decision = new AutopilotDecision(
                self.seeds().members(),
                current.sample(member.membership().members(), progress, caughtUp(), commit, now),
                applicants.values().stream().map(Applicant::member).toList(),
                config.learnersMax(),
                STABLE_ELECTIONS * self.electionMillis(),
                config.removeAfter().toMillis());
        view = decision;
        return decision;
    }

    /** Returns the seeds that have applied their log. The match index shows only that they have received it. */
    private Set<Long> caughtUp() {
        return Stream.ofNullable(survey)
                .flatMap(last -> last.answers().values().stream())
                .filter(seed -> seed.instance().stage() == Stage.MEMBER
                        && !seed.status().applying())
                .map(seed -> seed.instance().id())
                .collect(Collectors.toSet());
    }

    private void surveyed(SeedResponses result) {
        asking = false;
        survey = result;
        surveyMillis = seeds.millis();
        long clusterId = self.now().clusterId();
        result.instances()
                .filter(seed -> seed.clusterId() == 0 || seed.clusterId() == clusterId)
                .forEach(this::heard);
    }

    private void propose(Action action, AutopilotDecision decision, long term) {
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
                .proposeConfChangeInTerm(type, subject.id(), context, term)
                .whenComplete((outcome, failure) -> seeds.timer.execute(() -> {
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
