/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.doctor;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.model.Member;
import dev.quorate.api.model.StatusResponse;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.ctl.doctor.Findings.Finding;
import dev.quorate.ctl.doctor.Source.Expiry;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Turns the answers of the members into findings. It picks the cluster, runs the checks that compare its members, and
 * then reports the problems of single members that no check has explained.
 */
final class Diagnosis {
    private static final long LAG_ENTRIES = 5000;
    private static final long STARTUP_SECONDS = 10;

    private final Survey survey = new Survey();
    private final Findings findings = survey.findings;
    private final Instant now;

    private Diagnosis(Instant now) {
        this.now = now;
    }

    /**
     * Returns the findings for the sources and for the client's own certificates.
     *
     * @param revisions by cluster id, the highest revision in the first status responses of the members
     */
    static Findings of(List<Source> sources, Map<Long, Long> revisions, List<Expiry> own, Instant now) {
        Diagnosis diagnosis = new Diagnosis(now);
        diagnosis.run(new ArrayList<>(sources), revisions);
        own.stream().flatMap(one -> one.problem(now)).forEach(one -> diagnosis.findings.problem("--cert", one));
        return diagnosis.findings;
    }

    private void run(List<Source> sources, Map<Long, Long> revisions) {
        long cluster = chooseCluster(sources);
        findings.database = sources.stream().anyMatch(Source::isInstance);
        identify(sources);
        survey.reached.forEach((id, source) -> survey.pending.put(id, MemberChecks.of(source, now)));
        Agreement agreement = new Agreement(survey);
        // A split brain ends the diagnosis. The remedies of the other checks assume one cluster, and some of them would
        // destroy the data of one side.
        if (agreement.findsSplit(sources)) {
            findings.summary = "The endpoints lead to separate clusters, each with a "
                    + (findings.database ? "database" : "quorum") + " of its own.";
            survey.pending.forEach((id, all) -> all.stream()
                    .filter(ProblemCode.MEMBERS_FORCED::is)
                    .forEach(one -> findings.problem(survey.name(id), one)));
            return;
        }
        if (findings.database) {
            DatabaseChecks.run(survey, sources);
        } else {
            new Availability(survey).run(new ArrayList<>(sources));
        }
        List<Source> rejecting = agreement.settings(sources);
        sources.stream().filter(one -> !rejecting.contains(one)).forEach(this::refusal);
        Alarms.report(survey, agreement.data(revisions.getOrDefault(cluster, 0L)));
        agreement.versions();
        if (!findings.database) { // an instance reports its own lag
            lag();
        }
        if (!survey.explained.isEmpty()) { // A fault that was already reported also explains frequent elections.
            survey.reached.keySet().forEach(id -> survey.take(id, ProblemCode.QUORUM_ELECTIONS));
        }
        rest();
        recent();
        requireAMember(sources);
    }

    /** Fails a run that has found nothing only because it has reached no member, as through a proxy. */
    private void requireAMember(List<Source> sources) {
        if (!findings.passed()
                || survey.reached.keySet().stream()
                        .anyMatch(id -> survey.members.isEmpty() || survey.members.containsKey(id))) {
            return;
        }
        String noun = findings.database ? "instance" : "member";
        sources.stream()
                .filter(Source::given)
                .forEach(one -> findings.problem(
                        Check.ENDPOINTS,
                        one.address(),
                        "no " + noun + " was reached directly, so problems may be hidden",
                        "give --endpoints the client URL of a running " + noun + ", and not that of a proxy"));
    }

    /**
     * Returns the id of the cluster that most addresses lead to, and marks the sources of other clusters as foreign.
     */
    private long chooseCluster(List<Source> sources) {
        Map<Long, Long> counts = new LinkedHashMap<>();
        sources.stream().filter(one -> clusterOf(one) != 0).forEach(one -> counts.merge(clusterOf(one), 1L, Long::sum));
        long cluster = counts.entrySet().stream()
                .max(Map.Entry.comparingByValue())
                .map(Map.Entry::getKey)
                .orElse(0L);
        sources.replaceAll(source -> {
            if (clusterOf(source) == 0 || clusterOf(source) == cluster) {
                return source;
            } else if (source.given()) {
                findings.problem(
                        Check.ENDPOINTS,
                        source.address(),
                        Source.FOREIGN + ", " + Long.toHexString(clusterOf(source))
                                + ", than the one that is examined, " + Long.toHexString(cluster),
                        "correct --endpoints. If it should belong to this cluster, " + Agreement.CHOOSE);
            }
            return source.asForeign();
        });
        return cluster;
    }

    private static long clusterOf(Source source) {
        return source.status() == null || source.gaps().containsValue(Source.FOREIGN)
                ? 0
                : source.status().header().clusterId();
    }

    /**
     * Fills the survey with the newest member list, and with one source for each member that has answered. If several
     * addresses lead to one member, the source with the fewest missing answers is used.
     */
    private void identify(List<Source> sources) {
        long newest = Long.MIN_VALUE;
        for (Source source : sources) {
            StatusResponse status = source.status();
            boolean speaks = source.awaitsDatabase()
                    ? source.given() || sources.stream().anyMatch(one -> one.lists(source.id()))
                    : source.given() && (source.silence().isEmpty() || source.isMetricsPort());
            if (source.gaps().containsValue(Source.FOREIGN)) {
                continue;
            } else if (status != null || (speaks && source.id() != 0)) {
                survey.reached.merge(
                        source.id(),
                        source,
                        (old, next) -> old.gaps().size() <= next.gaps().size() ? old : next);
            } else if (speaks && !source.silence().isEmpty()) {
                // The instance has no member id yet, since it waits for its cluster, or its metrics are missing.
                MemberChecks.of(source, now).forEach(one -> findings.problem(source.address(), one));
            }
            // A proxy lists only itself, so the list of any member is preferred.
            long index = status == null || source.members().stream().anyMatch(one -> one.id() == 0)
                    ? -1
                    : status.raftAppliedIndex();
            if (status != null && !source.members().isEmpty() && index > newest) {
                newest = index;
                survey.members.clear();
                source.members().forEach(member -> survey.members.put(member.id(), member));
            }
        }
    }

    /**
     * Reports an endpoint that the user has named, and that has not returned its status. A login needs a quorum, so a
     * refusal by a member without a quorum is not reported as a problem of access.
     */
    private void refusal(Source source) {
        String reason = "no status: " + source.gaps().get(Check.VERSIONS);
        if (!source.given() || source.status() != null || source.gaps().containsValue(Source.FOREIGN)) {
            return;
        } else if (source.isMetricsPort() && source.id() == 0) {
            findings.problem(
                    Check.MEMBERS,
                    source.address(),
                    findings.database ? "it has not loaded the store yet" : "it has not joined its cluster",
                    "wait, or read its log");
        } else if (source.isMetricsPort() || (source.silence().isEmpty() && source.lacksQuorum())) {
            findings.unchecked(
                    Check.ACCESS, source.address(), source.isMetricsPort() ? "it is a metrics port" : reason);
        } else if (source.silence().isEmpty()) {
            String remedy = reason.endsWith(EtcdError.CONTEXT_DEADLINE_EXCEEDED.text())
                    ? "repeat with a longer --command-timeout"
                    : "give a valid --user, or a --cert whose common name is a user";
            findings.problem(
                    Check.ACCESS,
                    source.address(),
                    reason,
                    remedy + "; a login by password needs " + (findings.database ? "the database" : "a quorum"));
        }
    }

    /**
     * Reports members that are far behind the leader. It takes the larger of two figures: the entries that the member
     * has not stored, from the leader's metrics, and the entries that it has not applied, from its own status. The
     * report of a member is preferred, because it has the rates and the time left.
     */
    private void lag() {
        Map<String, String> reports = new HashMap<>();
        Map<Long, Double> entries = new LinkedHashMap<>();
        survey.reached.forEach((id, source) -> {
            for (Problem one : survey.take(id, ProblemCode.LAG_FOLLOWER)) {
                reports.put(one.subject(), one.cause().replaceFirst("^.* is (?=\\d+ entries behind)", ""));
            }
            entries.merge(id, (double) source.lag(), Math::max);
            source.metrics().named("quorate_follower_lag_entries").stream()
                    .filter(one -> one.label("To").matches("[0-9a-f]{1,16}"))
                    .forEach(one -> entries.merge(Long.parseUnsignedLong(one.label("To"), 16), one.value(), Math::max));
        });
        entries.forEach((id, count) -> {
            String cause = reports.getOrDefault(
                    Long.toHexString(id), count > LAG_ENTRIES ? count.longValue() + " entries behind the leader" : "");
            // Another fault may explain the lag, but does not tell whether the member catches up.
            if (cause.contains("per second") || (!cause.isEmpty() && !survey.explained.contains(id))) {
                findings.problem(survey.name(id), ProblemCode.LAG_FOLLOWER.of(cause));
            } else if (!survey.explained.contains(id) && leavesAReadUnanswered(id)) {
                findings.problem(
                        Check.QUORUM,
                        survey.name(id),
                        "it has not answered a linearizable read in time, although other members have",
                        "check its disk, CPU and network, and stop no other voter meanwhile; if only its link to this machine is slow, repeat with a longer --command-timeout");
            }
        });
    }

    private boolean leavesAReadUnanswered(long id) {
        Source source = survey.reached.get(id);
        return findings.quorum == Findings.Quorum.WORKS
                && source != null
                && source.status() != null
                && source.gaps()
                        .getOrDefault(Check.QUORUM, "")
                        .matches(Source.LATE + "|.*(timed out|deadline exceeded).*");
    }

    /** Reports the problems that no check has explained, and the checks that could not run. */
    private void rest() {
        // All members report a large history with slightly different figures. Using the first report for all of them
        // prints the problem once.
        Map<String, Problem> shared = new HashMap<>();
        survey.reached.forEach((id, source) -> {
            String name = survey.name(id);
            for (Problem one : survey.pending.getOrDefault(id, List.of())) {
                findings.problem(
                        name,
                        ProblemCode.HISTORY_LARGE.is(one) ? shared.computeIfAbsent(one.code(), first -> one) : one);
            }
            Map<Check, String> gaps = new EnumMap<>(Check.class);
            gaps.putAll(source.gaps());
            if (source.list() != null) {
                gaps.keySet().removeAll(List.of(Check.MEMORY, Check.HISTORY, Check.DISK, Check.BACKUP));
            }
            if (survey.members.size() == 1) {
                gaps.remove(Check.SETTINGS);
            }
            gaps.forEach((check, reason) -> {
                boolean reported = source.isMetricsPort()
                        || ((reason.equals(Source.LATE) || reason.equals(Source.HURRIED))
                                && survey.explained.contains(id));
                if (!reported && (check != Check.MEMBERS || survey.members.isEmpty())) {
                    findings.unchecked(
                            findings.database && check == Check.QUORUM ? Check.DATABASE : check, name, reason);
                }
            });
            unknowns(id, source);
        });
    }

    private void unknowns(long id, Source source) {
        String name = survey.name(id);
        Samples metrics = source.metrics();
        Member listed = survey.members.get(id);
        boolean peerTls = listed != null && listed.peerUrls().stream().anyMatch(url -> url.matches("(https|unixs):.*"));
        if (source.list() == null
                && peerTls
                && metrics.named(MemberChecks.EXPIRY).isEmpty()) {
            findings.unchecked(Check.CERTIFICATES, name, "no metric shows those for its peers");
        }
        if (source.list() == null && Double.isNaN(MemberChecks.quota(source.status(), metrics))) {
            findings.unchecked(Check.QUOTA, name, "it does not report its quota");
        }
        boolean hasSettings = !metrics.named(Agreement.SETTING).isEmpty();
        if (source.list() == null && hasSettings && !source.gaps().containsKey(Check.TASKS)) {
            findings.unchecked(Check.TASKS, name, "/problems could not be read");
        }
        if (metrics.all().isEmpty() || findings.database) {
            return;
        } else if (!hasSettings
                && survey.anyMetrics(page -> !page.named(Agreement.SETTING).isEmpty())) {
            findings.unchecked(Check.SETTINGS, name, "it does not report its settings");
        }
        if (metrics.named("quorate_memory_limit_bytes").isEmpty()) {
            findings.unchecked(Check.MEMORY, name, "etcd has no limit of the memory for keys");
        }
        if (!survey.anyMetrics(page -> page.value("quorate_backup_overdue") >= 0)) {
            findings.unchecked(Check.BACKUP, name, "it reports no scheduled backups");
        } else if (!survey.anyMetrics(page -> page.value("etcd_server_is_leader") == 1)) {
            // Only the leader writes backups, so only its metrics show whether one is overdue.
            findings.unchecked(Check.BACKUP, name, "no leader has answered");
        } else if (metrics.named("quorate_backup_overdue").isEmpty() && metrics.value("etcd_server_is_leader") == 1) {
            findings.problem(name, ProblemCode.BACKUP_OVERDUE.of("it leads, but reports no scheduled backups"));
        }
    }

    /**
     * Returns whether a problem was short enough to be part of a normal startup. Members never start at the same
     * moment, so they briefly lack peers and a leader.
     */
    private static boolean isStartup(Problem ended) {
        return (ProblemCode.MEMBERS_UNREACHABLE.is(ended) || ProblemCode.QUORUM_NO_LEADER.is(ended))
                && Duration.between(ended.since(), ended.ended()).toSeconds() < STARTUP_SECONDS;
    }

    /**
     * Reports the problems that have ended. Problems with the same cause share one line, which shows the times of the
     * one that ended last.
     */
    private void recent() {
        Map<String, List<Map.Entry<String, Problem>>> byCause = new LinkedHashMap<>();
        survey.reached.forEach((id, source) -> Stream.ofNullable(source.list())
                .flatMap(List::stream)
                .filter(one -> !one.isCurrent() && !isStartup(one))
                .forEach(one -> byCause.computeIfAbsent(one.cause(), first -> new ArrayList<>())
                        .add(Map.entry(survey.name(id), one))));
        byCause.forEach((cause, all) -> {
            Problem last = all.stream()
                    .map(Map.Entry::getValue)
                    .max(Comparator.comparing(one -> Objects.requireNonNull(one.ended())))
                    .orElseThrow();
            String text = cause + " (from " + last.since().truncatedTo(ChronoUnit.SECONDS) + ", for "
                    + Duration.between(last.since(), last.ended()).toSeconds() + " s)";
            findings.recent.put(
                    new Finding(Check.of(last), text, ""),
                    all.stream().map(Map.Entry::getKey).collect(Collectors.toCollection(TreeSet::new)));
        });
    }
}
