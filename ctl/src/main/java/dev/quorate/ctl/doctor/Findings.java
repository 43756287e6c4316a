/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.doctor;

import dev.quorate.api.problem.Problem;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * The result of {@code doctor}: current problems, recent problems, and checks that could not run. Each finding maps to
 * the members that it concerns.
 */
final class Findings {
    /** For a check that was not made, the text is the reason, and the remedy is empty. */
    record Finding(Check check, String text, String remedy) {}

    enum Quorum {
        WORKS,
        MISSING,
        UNKNOWN
    }

    Quorum quorum = Quorum.UNKNOWN;
    boolean timedOut; // whether the quorum is unknown because answers were late
    boolean database; // whether the log is in a database, whose state then counts as that of the quorum
    String summary = "";

    final Map<Finding, Set<String>> problems = new LinkedHashMap<>();
    final Map<Finding, Set<String>> recent = new LinkedHashMap<>();
    final Map<Finding, Set<String>> unchecked = new LinkedHashMap<>();

    boolean passed() {
        return problems.isEmpty() && !timedOut;
    }

    /** Returns the last line of the output, which must not vouch for data that was not compared. */
    String conclusion() {
        boolean compared = unchecked.keySet().stream().noneMatch(one -> one.check() == Check.HASHES);
        return passed() ? "No problem found" + (compared ? ".\n" : ", but not all hashes were compared.\n") : "";
    }

    void problem(String member, Problem problem) {
        problem(Check.of(problem), member, problem.cause(), problem.remedy());
    }

    void problem(Check check, String member, String text, String remedy) {
        problems.computeIfAbsent(new Finding(check, text, remedy), first -> new TreeSet<>())
                .add(member);
    }

    void unchecked(Check check, String member, String reason) {
        unchecked
                .computeIfAbsent(new Finding(check, reason, ""), first -> new TreeSet<>())
                .add(member);
    }
}
