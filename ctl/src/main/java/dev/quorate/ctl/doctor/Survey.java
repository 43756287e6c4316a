/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.doctor;

import dev.quorate.api.model.Member;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The answers of one cluster, by member. The checks take each problem that they explain out of {@link #pending}, so
 * that a cause is not reported together with its symptoms.
 */
final class Survey {
    final Findings findings = new Findings();
    final Map<Long, Member> members = new LinkedHashMap<>();
    final Map<Long, Source> reached = new LinkedHashMap<>();
    final Map<Long, List<Problem>> pending = new LinkedHashMap<>();

    /** Members with a reported fault that also explains their lag and timeouts, which are therefore not reported. */
    final Set<Long> explained = new HashSet<>();

    String name(long id) {
        Member member = members.get(id);
        if (member == null || member.name().isEmpty()) {
            return Long.toHexString(id);
        }
        boolean shared = members.values().stream()
                .anyMatch(one -> one.id() != id && one.name().equals(member.name()));
        return shared ? member.name() + "/" + Long.toHexString(id) : member.name();
    }

    boolean anyMetrics(Predicate<Samples> condition) {
        return reached.values().stream().map(Source::metrics).anyMatch(condition);
    }

    /** Returns whether any member runs the autopilot, judging by a metric that only the autopilot exports. */
    boolean hasAutopilot() {
        return anyMetrics(page -> page.value("quorate_disk_replacement_missing_bytes") >= 0);
    }

    boolean has(long id, ProblemCode... codes) {
        return pending.getOrDefault(id, List.of()).stream()
                .anyMatch(one -> Stream.of(codes).anyMatch(code -> code.is(one)));
    }

    /** Removes the problems of a member that have these codes, and returns them. */
    List<Problem> take(long id, ProblemCode... codes) {
        List<Problem> own = pending.getOrDefault(id, new ArrayList<>());
        List<Problem> taken = own.stream()
                .filter(one -> Stream.of(codes).anyMatch(code -> code.is(one)))
                .toList();
        own.removeAll(taken);
        return taken;
    }

    /** Returns whether a majority of the voters, not counting this member, has completed a linearizable read. */
    boolean hasQuorumWithout(long id) {
        List<Long> voters = members.values().stream()
                .filter(one -> !one.learner())
                .map(Member::id)
                .toList();
        return 2
                        * reached.entrySet().stream()
                                .filter(one -> one.getKey() != id
                                        && voters.contains(one.getKey())
                                        && one.getValue().reads())
                                .count()
                > voters.size();
    }

    /**
     * Returns the remedy that replaces a member. The caller must have checked that the other members have a quorum and
     * all of this member's data.
     */
    String replacement(long id) {
        return hasAutopilot()
                ? "stop it, move its data directory away, and start it"
                : "run `quoratectl member remove " + Long.toHexString(id)
                        + "`, keep its data directory, and add a new member"
                        + " (docs/operators/disaster-recovery.md#replace-a-member)";
    }
}
