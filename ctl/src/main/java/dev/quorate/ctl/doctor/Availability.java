/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.doctor;

import dev.quorate.api.model.Member;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.ctl.doctor.Findings.Quorum;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Decides whether the cluster has a quorum, reports absent members, and finds the cause of failing connections. */
final class Availability {
    private static final String NOBODY =
            "check --endpoints and the TLS flags, and that the member runs. It opens its client"
                    + " port only after it has joined a quorum or reached its database, so start the other members too; until then, read its log, or give its metrics URL as the endpoint";

    private static final Pattern LOCAL =
            Pattern.compile("https?://(localhost|127\\.0\\.0\\.1|0\\.0\\.0\\.0|\\[::1?]):.*");

    private final Survey survey;
    private final Findings findings;
    private final boolean works;
    private final boolean onlyReads; // a waiting follower confirms the leader, but stores no write

    /** A fault that one member has reported about its connection to another. */
    private record Link(long from, long to, Problem problem) {
        boolean touches(long id) {
            return from == id || to == id;
        }
    }

    Availability(Survey survey) {
        this.survey = survey;
        findings = survey.findings;
        boolean reads = survey.reached.values().stream().anyMatch(Source::reads);
        onlyReads = reads && needsWaitingFollower();
        works = reads && !onlyReads;
    }

    private boolean needsWaitingFollower() {
        List<Member> voters =
                survey.members.values().stream().filter(one -> !one.learner()).toList();
        long storing = voters.stream()
                .filter(one -> !waits(one) && (survey.reached.containsKey(one.id()) || isConnected(one)))
                .count();
        return voters.stream().anyMatch(this::waits) && 2 * storing <= voters.size();
    }

    private boolean waits(Member member) {
        return isReported(member, ProblemCode.HASHES_NO_SOURCE);
    }

    private boolean isReported(Member member, ProblemCode code) {
        return survey.pending.values().stream()
                .flatMap(List::stream)
                .anyMatch(one -> code.is(one) && one.subject().equals(Long.toHexString(member.id())));
    }

    private boolean isConnected(Member member) {
        return survey.anyMetrics(page -> page.value("etcd_network_active_peers", Long.toHexString(member.id())) > 0);
    }

    /** @param others all sources; this method removes those that it matches with an absent member */
    void run(List<Source> others) {
        List<Source> all = List.copyOf(others);
        List<Link> broken =
                links(ProblemCode.MEMBERS_UNREACHABLE, ProblemCode.MEMBERS_TLS, ProblemCode.MEMBERS_MISMATCH);
        survey.members.values().stream()
                .filter(one -> !survey.reached.containsKey(one.id()))
                .forEach(one -> absent(one, others, broken));
        silent(others);
        survey.members.values().forEach(member -> advertised(member, all));
        blame(broken, true);
        List<Link> unstable = links(ProblemCode.MEMBERS_UNSTABLE);
        unstable.removeIf(link -> Stream.of(link.from, link.to)
                .anyMatch(id -> survey.explained.contains(id)
                        || survey.has(id, ProblemCode.STALL_WORKERS, ProblemCode.STALL_PAUSES)));
        blame(unstable, true);
        blame(links(ProblemCode.MEMBERS_SLOW), false);
        blame(links(ProblemCode.MEMBERS_CLOCK), false);
        quorum();
    }

    /** Reports the endpoints that the user has named, and that do not answer. */
    void silent(List<Source> sources) {
        sources.stream()
                .filter(one -> one.given() && !one.silence().isEmpty() && !one.isMetricsPort())
                .forEach(one -> silence(one.address(), one.silence()));
    }

    private List<Link> links(ProblemCode... codes) {
        List<Link> links = new ArrayList<>();
        survey.reached
                .keySet()
                .forEach(from -> survey.take(from, codes).stream()
                        .filter(one -> one.subject().matches("[0-9a-f]{1,16}"))
                        .forEach(one -> links.add(new Link(from, Long.parseUnsignedLong(one.subject(), 16), one))));
        return links;
    }

    private String describe(List<Link> links) {
        Map<String, List<String>> reporters = new LinkedHashMap<>();
        links.forEach(link -> reporters
                .computeIfAbsent(link.problem.cause(), first -> new ArrayList<>())
                .add(survey.name(link.from)));
        return reporters.entrySet().stream()
                .map(one -> String.join(" and ", one.getValue()) + " " + one.getKey())
                .collect(Collectors.joining("; "));
    }

    private static Optional<Problem> rejection(List<Link> links) {
        return links.stream()
                .map(Link::problem)
                .filter(one -> !ProblemCode.MEMBERS_UNREACHABLE.is(one))
                .findFirst();
    }

    /**
     * Reports a member that has not answered. If its peers are connected to it, the fault may lie with the machine that
     * runs {@code doctor}, so the member may only be listed as not checked.
     */
    private void absent(Member member, List<Source> others, List<Link> broken) {
        if (member.id() == 0) {
            findings.unchecked(Check.MEMBERS, member.name(), Source.PROXY);
            return;
        }
        List<String> urls = member.clientUrls().stream().map(Source::plain).toList();
        String reason = "it has no client URL";
        boolean seen = isConnected(member);
        boolean known = survey.anyMetrics(page -> !page.all().isEmpty());
        boolean silent = false;
        for (Source source : List.copyOf(others)) {
            if (urls.contains(Source.plain(source.address())) && others.remove(source)) {
                reason = !source.silence().isEmpty()
                        ? source.silence()
                        : source.gaps().getOrDefault(Check.VERSIONS, "its client URL leads to another member");
                silent |= !source.silence().isEmpty()
                        && (!seen
                                || source.given()
                                || reason.matches("(?s)" + Source.LATE + "|.*(x509: |handshake_failure).*"));
            }
        }
        String name = survey.name(member.id());
        if (!seen && (known || member.name().isEmpty())) {
            List<Link> links =
                    broken.stream().filter(link -> link.to == member.id()).toList();
            broken.removeAll(links);
            String state =
                    member.name().isEmpty() ? "it was added, but has not started" : "its peers are not connected to it";
            String text = !links.isEmpty()
                    ? state + ": " + describe(links)
                    : member.name().isEmpty() ? state : state + ", and " + reason;
            // The process there may have served writes as a cluster of its own, or be a member of another cluster.
            String remedy = member.name().isEmpty() && text.contains("cluster ID mismatch")
                    ? "if the process at that URL is the new member, it was started with --initial-cluster-state=new or"
                            + " with old data. Stop it, move its data directory to a safe place, and " + revival(member)
                    : rejection(links).map(Problem::remedy).orElseGet(() -> revival(member));
            findings.problem(Check.MEMBERS, name, text, remedy);
        } else if (waits(member)) {
            findings.unchecked(Check.MEMBERS, name, "it waits for a snapshot");
        } else if (isJoining(member) && !reason.equals(Source.LATE)) {
            findings.unchecked(Check.MEMBERS, name, "it is still catching up");
            return; // the leader's report of its progress is the problem
        } else if (member.name().isEmpty()) {
            findings.problem(
                    Check.MEMBERS, name, "it was added and runs, but has not caught up", "wait, or read its log");
        } else if (silent) {
            silence(name, reason);
        } else {
            findings.unchecked(Check.MEMBERS, name, reason);
            return;
        }
        survey.explained.add(member.id());
    }

    /** Returns whether the leader reports the progress of a new member, whose client ports may still be closed. */
    private boolean isJoining(Member member) {
        return (member.learner() || member.name().isEmpty())
                && (isReported(member, ProblemCode.LAG_SNAPSHOT) || isReported(member, ProblemCode.LAG_FOLLOWER));
    }

    /**
     * Reports a member that cannot be reached at its advertised client URLs, which clients take from the member list. A
     * localhost URL is a problem if the peer URLs are not local, since clients on other hosts cannot use it.
     */
    private void advertised(Member member, List<Source> sources) {
        List<String> urls = member.clientUrls().stream().map(Source::plain).toList();
        boolean fails = !urls.isEmpty()
                && survey.members.size() > 1
                && sources.stream()
                        .noneMatch(one -> urls.contains(Source.plain(one.address())) && one.id() == member.id());
        String text = "its client URL " + String.join(",", member.clientUrls()) + " does not lead to it";
        if (!fails || member.id() == 0 || survey.explained.contains(member.id())) {
            return;
        } else if (member.clientUrls().stream().allMatch(LOCAL.asMatchPredicate())
                && member.peerUrls().stream().noneMatch(LOCAL.asMatchPredicate())) {
            findings.problem(
                    Check.MEMBERS,
                    member.name(),
                    text,
                    "set its --advertise-client-urls to an address that clients can reach");
        } else if (survey.reached.containsKey(member.id())) {
            findings.unchecked(
                    Check.MEMBERS, member.name(), text + " from this machine; check --advertise-client-urls");
        }
    }

    /**
     * Returns the remedy for an absent member. It advises a removal only while the cluster has a quorum: otherwise the
     * removal would fail, and the member may have the last copy of a write.
     */
    private String revival(Member member) {
        boolean added = member.name().isEmpty();
        String start = added
                ? "start it with the peer URL " + String.join(",", member.peerUrls())
                        + " and --initial-cluster-state=existing"
                : "start it, or repair its network; if it exits, its log has the cause";
        if (survey.hasAutopilot() && member.learner()) {
            return "start it if it is still needed; otherwise the autopilot removes this learner by itself";
        } else if (!works) {
            return start
                    + (added
                            ? ". It cannot be removed without a quorum; if it cannot run there, see docs/operators/disaster-recovery.md#force-a-new-cluster"
                            : "");
        } else if (added) {
            return start + ". If that URL is wrong, run `quoratectl member remove " + Long.toHexString(member.id())
                    + "`";
        }
        return start + ". Only if its data is lost or corrupt: " + survey.replacement(member.id());
    }

    private void silence(String name, String reason) {
        if (reason.contains("x509: ")) {
            findings.problem(Check.CERTIFICATES, name, reason, "renew its certificate, or correct --cacert");
        } else if (reason.matches("(?s).*fatal alert: (\\w*certificate|unknown_ca).*")) {
            findings.problem(Check.CERTIFICATES, name, reason, "give a valid --cert and --key that it trusts");
        } else if (reason.contains("fatal alert: handshake_failure")) {
            findings.problem(Check.CERTIFICATES, name, reason, "check its log, and that its key fits its certificate");
        } else if (reason.matches("(?s).*(server preface|frame of \\d+ bytes|unrecognized SSL message).*")) {
            findings.problem(
                    Check.MEMBERS,
                    name,
                    reason,
                    "give a client URL, not a peer URL; use https and --cacert if that port has TLS, and http if not");
        } else if (reason.equals(Source.LATE)) {
            findings.problem(
                    Check.MEMBERS,
                    name,
                    reason,
                    "check whether its process hangs or a firewall drops the packets, or raise --command-timeout");
        } else {
            findings.problem(Check.MEMBERS, name, reason, NOBODY);
        }
    }

    /**
     * Attributes faulty links to members. It reports the member with the most faulty links, drops those links, and
     * repeats until none is left. A member that itself reports a bad certificate or peer URL takes its broken links
     * first, and gets no further report here.
     */
    private void blame(List<Link> links, boolean broken) {
        Predicate<Long> knowsCause =
                id -> broken && survey.has(id, ProblemCode.CERTIFICATES_INVALID, ProblemCode.MEMBERS_PEER_URL);
        while (!links.isEmpty()) {
            long culprit = links.stream()
                    .flatMap(link -> Stream.of(link.to, link.from))
                    .max(Comparator.comparing(knowsCause::test)
                            .thenComparingLong(id -> links.stream()
                                    .filter(link -> link.touches(id))
                                    .count())
                            .thenComparingLong(id ->
                                    links.stream().filter(link -> link.to == id).count()))
                    .orElseThrow();
            List<Link> own =
                    links.stream().filter(link -> link.touches(culprit)).toList();
            links.removeAll(own);
            if (!knowsCause.test(culprit)) {
                Source source = survey.reached.get(culprit);
                String state = broken && works && source != null && source.lacksQuorum()
                        ? "it is cut off, and the majority works without it: "
                        : "";
                findings.problem(
                        Check.MEMBERS,
                        survey.name(culprit),
                        state + describe(own),
                        rejection(own).orElse(own.get(0).problem).remedy());
            }
            if (broken) {
                survey.explained.add(culprit);
            }
        }
    }

    private void quorum() {
        List<Long> lacking = survey.reached.keySet().stream()
                .filter(id -> Objects.requireNonNull(survey.reached.get(id)).lacksQuorum())
                .toList();
        long voters = survey.members.values().stream()
                .filter(one -> !one.learner() && one.id() != 0)
                .count();
        String count = voters == 0
                ? ""
                : survey.reached.keySet().stream()
                                .map(survey.members::get)
                                .filter(one -> one != null && !one.learner())
                                .count()
                        + " of " + voters + " voters responded";
        findings.quorum = works ? Quorum.WORKS : lacking.isEmpty() && !onlyReads ? Quorum.UNKNOWN : Quorum.MISSING;
        findings.timedOut = findings.quorum == Quorum.UNKNOWN
                && survey.reached.values().stream()
                        .anyMatch(one -> Set.of(Source.LATE, Source.HURRIED)
                                .contains(one.gaps().getOrDefault(Check.QUORUM, "")));
        findings.summary = switch (findings.quorum) {
                    case WORKS -> "The quorum works";
                    case MISSING ->
                        onlyReads
                                ? "Writes fail, since the quorum needs a follower that waits for a snapshot"
                                : "No member that responded has a quorum";
                    case UNKNOWN ->
                        "It is unknown whether a quorum works, since no voter has completed a read"
                                + (findings.timedOut ? " in time; repeat with a longer --command-timeout" : "");
                }
                + (count.isEmpty() ? "." : "; " + count + ".");
        for (long id : survey.reached.keySet()) {
            survey.take(id, ProblemCode.QUORUM_NO_LEADER);
            if (survey.has(
                    id,
                    ProblemCode.STALL_WORKERS,
                    ProblemCode.STALL_PAUSES,
                    ProblemCode.DISK_SLOW,
                    ProblemCode.AUTOPILOT_SPLIT_BRAIN)) {
                survey.explained.add(id);
            }
        }
        for (long id : lacking) {
            survey.take(id, ProblemCode.TASKS_FAILING);
            List<Problem> waits = survey.take(id, ProblemCode.AUTOPILOT_WAITS);
            if (survey.has(id, ProblemCode.MEMBERS_BOOTSTRAP_WAITS)) {
                survey.explained.add(id); // that problem has the cause and the remedy
            } else if (!works) {
                String remedy = waits.stream()
                        .map(Problem::remedy)
                        .filter(one -> !one.equals(ProblemCode.AUTOPILOT_WAITS.remedy()))
                        .findFirst()
                        .orElse(
                                "bring the other voters back or repair their connections, and the cluster resumes without a loss. Keep"
                                        + " every data directory. Only if a majority has lost its data for good, see docs/operators/disaster-recovery.md");
                findings.problem(
                        Check.QUORUM,
                        survey.name(id),
                        "no leader is known, or it has no quorum, so writes fail",
                        remedy);
            } else if (!survey.explained.contains(id)) {
                findings.problem(
                        Check.QUORUM,
                        survey.name(id),
                        "it knows no leader, although the majority works",
                        "check its peer URL, its network and its log");
            }
            survey.explained.add(id);
        }
    }
}
