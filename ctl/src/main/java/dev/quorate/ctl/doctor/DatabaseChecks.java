/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.doctor;

import dev.quorate.api.model.Member;
import dev.quorate.ctl.doctor.Findings.Quorum;
import java.util.List;
import java.util.stream.DoubleStream;

/** Decides whether the database of a store works. Its instances need no quorum, and report their own problems. */
final class DatabaseChecks {
    private DatabaseChecks() {}

    static void run(Survey survey, List<Source> sources) {
        Findings findings = survey.findings;
        new Availability(survey)
                .silent(sources.stream().filter(one -> !one.awaitsDatabase()).toList());
        for (Member member : survey.members.values()) {
            if (member.id() == 0) {
                findings.unchecked(Check.MEMBERS, member.name(), Source.PROXY);
            } else if (!survey.reached.containsKey(member.id())) {
                findings.unchecked(
                        Check.MEMBERS,
                        survey.name(member.id()),
                        member.clientUrls().isEmpty()
                                ? "it has no client URL"
                                : "it has stopped, or its client URL does not lead to it from this machine");
            }
        }
        boolean fails = sources.stream().anyMatch(one -> one.lacksQuorum() || one.namesFault());
        findings.quorum =
                sources.stream().anyMatch(Source::reads) ? Quorum.WORKS : fails ? Quorum.MISSING : Quorum.UNKNOWN;
        findings.timedOut = findings.quorum == Quorum.UNKNOWN
                && survey.reached.values().stream()
                        .anyMatch(one -> Source.LATE.equals(one.gaps().get(Check.QUORUM)));
        String state = switch (findings.quorum) {
            case WORKS -> "The database works";
            case MISSING -> "No instance that responded can use the database";
            case UNKNOWN -> "It is unknown whether the database works, since no instance has completed a read";
        };
        long responded = survey.members.keySet().stream()
                .filter(survey.reached::containsKey)
                .count();
        findings.summary = state
                + (survey.members.isEmpty() || survey.members.containsKey(0L)
                        ? "."
                        : "; " + responded + " of " + survey.members.size() + " instances responded.")
                + condition(survey);
        survey.reached.forEach((id, source) -> {
            source.gaps().remove(Check.LAG);
            source.gaps().remove(Check.BACKUP);
            if (source.lacksQuorum()) {
                survey.explained.add(id);
                if (!source.namesFault()) {
                    findings.problem(
                            Check.DATABASE,
                            survey.name(id),
                            "it is loading the store, or cannot use the database",
                            "wait, or read its log");
                }
            }
        });
    }

    private static String condition(Survey survey) {
        double bytes = known(survey, "quorate_database_size_bytes").max().orElse(-1);
        if (bytes < 0) {
            return " Its size and settings are unknown.";
        }
        return " Its tables take " + (long) Math.ceil(bytes / (1 << 20)) + " MiB. "
                + (known(survey, "quorate_database_synchronous_standby").min().orElse(0) == 1
                        ? "Commits wait for a synchronous standby."
                        : "No standby is synchronous, so a failover can lose writes, unless the storage is replicated.");
    }

    private static DoubleStream known(Survey survey, String metric) {
        return survey.reached.values().stream()
                .mapToDouble(one -> one.metrics().value(metric))
                .filter(Double::isFinite);
    }
}
