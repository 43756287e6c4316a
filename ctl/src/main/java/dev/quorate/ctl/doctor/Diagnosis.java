/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.doctor;

import dev.quorate.api.model.HashKvResponse;
import dev.quorate.api.model.Member;
import dev.quorate.api.model.StatusResponse;
import dev.quorate.ctl.doctor.Source.Expiry;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Judges the answers. Has the checks that compare members. */
final class Diagnosis {
    private static final Pattern ALARM = Pattern.compile("(?:memberID:(\\d+) +)?alarm:(\\w+)");

    private final Findings findings = new Findings();
    private final Map<Long, Member> members = new LinkedHashMap<>();
    private final Map<Long, Source> reached = new LinkedHashMap<>();

    private Diagnosis() {}

    /** Returns the findings for the sources and for the client's own certificates. */
    static Findings of(List<Source> sources, List<Expiry> own, long nowSeconds) {
        Diagnosis diagnosis = new Diagnosis();
        diagnosis.identify(sources);
        diagnosis.absences(new ArrayList<>(sources));
        diagnosis.reached.forEach((id, source) -> diagnosis.member(diagnosis.name(id), source, nowSeconds));
        diagnosis.versions();
        diagnosis.hashes();
        new MemberChecks("--cert", diagnosis.findings).expiry(own, nowSeconds);
        return diagnosis.findings;
    }

    private String name(long id) {
        Member member = members.get(id);
        return member == null || member.name().isEmpty() ? Long.toHexString(id) : member.name();
    }

    private boolean anyMetrics(Predicate<Samples> condition) {
        return reached.values().stream().map(Source::metrics).anyMatch(condition);
    }

    /** Takes the newest member list, and for each member the address with the fewest gaps. */
    private void identify(List<Source> sources) {
        long newest = -1;
        for (Source source : sources) {
            StatusResponse status = source.status();
            boolean foreign = source.gaps().containsValue(Source.FOREIGN);
            boolean refuses =
                    source.given() && status == null && source.silence().isEmpty();
            if (foreign && source.given()) {
                findings.problem(Check.ENDPOINTS, source.address(), Source.FOREIGN);
            } else if (refuses) {
                findings.problem(
                        Check.ACCESS,
                        source.address(),
                        "no status: " + source.gaps().get(Check.VERSIONS));
            }
            if (status == null ? refuses && source.id() != 0 : !foreign) {
                reached.merge(
                        source.id(),
                        source,
                        (old, next) -> old.gaps().size() <= next.gaps().size() ? old : next);
            }
            if (status != null && !source.members().isEmpty() && status.raftAppliedIndex() > newest) {
                newest = status.raftAppliedIndex();
                members.clear();
                source.members().forEach(member -> members.put(member.id(), member));
            }
        }
    }

    /** A member without an answer is a problem, unless its peers see it and the fault may be that of this machine. */
    private void absences(List<Source> others) {
        for (Member member : members.values()) {
            if (reached.containsKey(member.id())) {
                continue;
            } else if (member.id() == 0) {
                findings.unchecked(Check.MEMBERS, member.name(), "it is a gRPC proxy, which hides the members");
                continue;
            }
            String id = Long.toHexString(member.id());
            List<String> urls = member.clientUrls().stream().map(Source::plain).toList();
            String reason = "it has no client URL";
            boolean down = !anyMetrics(page -> page.value("etcd_network_active_peers", id) > 0);
            boolean unknown = !anyMetrics(page -> !page.all().isEmpty());
            boolean problem = down && !unknown;
            for (Source source : List.copyOf(others)) {
                if (urls.contains(Source.plain(source.address())) && others.remove(source)) {
                    reason = !source.silence().isEmpty()
                            ? source.silence()
                            : source.gaps().getOrDefault(Check.VERSIONS, "its client URL leads to another member");
                    problem |= !source.silence().isEmpty()
                            && (down
                                    || source.given()
                                    || reason.matches("(?s)" + Source.LATE + "|.*(x509: |handshake_failure).*"));
                }
            }
            if (member.name().isEmpty()) {
                findings.problem(Check.MEMBERS, id, "it was added, but has not started", "start it, or remove it");
            } else if (problem) {
                silence(member.name(), down && !unknown ? "its peers are not connected to it, and " + reason : reason);
            } else {
                findings.unchecked(Check.MEMBERS, member.name(), reason);
            }
            MemberChecks checks = new MemberChecks(name(member.id()), findings);
            reached.values().forEach(source -> checks.lag(source.metrics().value("quorate_follower_lag_entries", id)));
        }
        others.removeIf(source -> !source.given() || source.silence().isEmpty());
        others.forEach(source -> silence(source.address(), source.silence()));
    }

    private void silence(String name, String reason) {
        if (reason.contains("x509: ")) {
            findings.problem(Check.CERTIFICATES, name, reason, "renew its certificate, or correct --cacert");
        } else if (reason.matches("(?s).*fatal alert: (\\w*certificate|unknown_ca).*")) {
            findings.problem(Check.CERTIFICATES, name, reason, "give a valid --cert and --key that it trusts");
        } else if (reason.contains("fatal alert: handshake_failure")) {
            findings.problem(Check.CERTIFICATES, name, reason, "check its log, and that its key fits its certificate");
        } else {
            findings.problem(Check.MEMBERS, name, reason);
        }
    }

    private void member(String name, Source source, long nowSeconds) {
        new MemberChecks(name, findings).run(source, nowSeconds);
        source.gaps().forEach((check, reason) -> {
            if (check == Check.MEMBERS ? members.isEmpty() : check != Check.QUORUM || !reason.equals(Source.LATE)) {
                findings.unchecked(check, name, reason);
            }
        });
        StatusResponse status = source.status();
        for (Matcher alarm = ALARM.matcher(status == null ? "" : status.errors().toString()); alarm.find(); ) {
            String owner = name(alarm.group(1) == null ? 0 : Long.parseUnsignedLong(alarm.group(1)));
            String remedy =
                    alarm.group(2).equals("NOSPACE") ? Check.ALARMS.remedy : "replace it, then disarm the alarm";
            findings.problem(Check.ALARMS, owner, "the alarm " + alarm.group(2) + " refuses writes", remedy);
        }
        Member listed = members.get(source.id());
        boolean peerTls = listed != null && listed.peerUrls().stream().anyMatch(url -> url.matches("(https|unixs):.*"));
        if (peerTls && source.metrics().named(MemberChecks.EXPIRY).isEmpty()) {
            findings.unchecked(Check.CERTIFICATES, name, "no metric shows those for its peers");
        }
        if (!source.metrics().all().isEmpty()) {
            backup(name, source.metrics());
        }
    }

    /** Only the leader writes backups, and knows the last one. */
    private void backup(String name, Samples metrics) {
        double overdue = metrics.value("quorate_backup_overdue");
        long last = (long) metrics.value("quorate_backup_last_success_timestamp_seconds");
        if (metrics.value("quorate_backup_directory_unusable") == 1) {
            findings.problem(Check.BACKUP, name, "it cannot write to its backup directory");
        }
        if (!anyMetrics(page -> page.value("quorate_backup_overdue") >= 0)) {
            findings.unchecked(Check.BACKUP, name, "it reports no scheduled backups");
        } else if (!anyMetrics(page -> page.value("etcd_server_is_leader") == 1)) {
            findings.unchecked(Check.BACKUP, name, "no leader has answered");
        } else if (overdue == 1) {
            String age = last == 0 ? "none exists" : "the last is of " + Instant.ofEpochSecond(last);
            findings.problem(Check.BACKUP, name, "a backup is overdue, and " + age);
        } else if (Double.isNaN(overdue) && metrics.value("etcd_server_is_leader") == 1) {
            findings.problem(Check.BACKUP, name, "it leads, but reports no scheduled backups");
        }
    }

    private void versions() {
        Map<String, String> versions = new TreeMap<>();
        Map<String, String> builds = new TreeMap<>();
        reached.forEach((id, source) -> {
            versions.put(
                    name(id), source.status() == null ? "" : source.status().version());
            builds.put(name(id), source.metrics().label("quorate_build_info", "version"));
        });
        for (Map<String, String> all : List.of(versions, builds)) {
            all.values().removeIf(String::isEmpty);
            if (Set.copyOf(all.values()).size() > 1) {
                all.keySet().forEach(name -> findings.problem(Check.VERSIONS, name, "the versions differ: " + all));
                return;
            }
        }
    }

    /** Hashes are comparable only at the same compaction. A member differs unless a majority has its hash. */
    private void hashes() {
        Map<Long, HashKvResponse> hashes = new LinkedHashMap<>();
        reached.forEach((id, source) -> hashes.computeIfAbsent(id, first -> source.hash()));
        // Without any key, a hash includes the rows that a running compaction has not yet deleted.
        boolean empty = anyMetrics(page -> page.value("etcd_debugging_mvcc_keys_total") == 0);
        hashes.forEach((id, own) -> {
            List<HashKvResponse> peers = new ArrayList<>(hashes.values());
            peers.removeIf(other -> other.compactRevision() != own.compactRevision());
            long equal = peers.stream().filter(one -> one.hash() == own.hash()).count();
            if (peers.size() == 1 || (empty && own.compactRevision() > 0 && equal < peers.size())) {
                findings.unchecked(Check.HASHES, name(id), "no other member gave a hash at the same compaction");
            } else if (2 * equal <= peers.size()) {
                findings.problem(Check.HASHES, name(id), "its keys differ from those of other members");
            }
        });
    }
}
