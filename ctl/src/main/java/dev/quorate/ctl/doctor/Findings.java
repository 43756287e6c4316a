/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.doctor;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Problems, and checks that were not made, each with the members to which it applies. */
final class Findings {
    /** For a check that was not made, the text is the reason, and the remedy is empty. */
    record Finding(Check check, String text, String remedy) {}

    final Map<Finding, Set<String>> problems = new LinkedHashMap<>();
    final Map<Finding, Set<String>> unchecked = new LinkedHashMap<>();

    void problem(Check check, String member, String text) {
        problem(check, member, text, check.remedy);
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
