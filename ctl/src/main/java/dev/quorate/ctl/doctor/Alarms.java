/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.doctor;

import dev.quorate.api.model.StatusResponse;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/** Reports each active alarm, with what the operator still has to do to clear it. */
final class Alarms {
    private static final Pattern ALARM = Pattern.compile("(?:memberID:(\\d+) +)?alarm:(\\w+)");
    private static final String DISARM = "quoratectl alarm disarm";
    private static final ProblemCode[] SPACE = {
        ProblemCode.DISK_FULL, ProblemCode.QUOTA_KEYS, ProblemCode.HISTORY_LARGE, ProblemCode.QUOTA_FRAGMENTED
    };

    private Alarms() {}

    /** @param agreeing the members that are known to have the same data */
    static void report(Survey survey, Set<Long> agreeing) {
        Map<String, Set<Long>> owners = new TreeMap<>();
        survey.reached.forEach((id, source) -> {
            StatusResponse status = source.status();
            if (status != null) {
                survey.take(id, ProblemCode.ALARMS_NOSPACE, ProblemCode.ALARMS_CORRUPT);
                ALARM.matcher(status.errors().toString())
                        .results()
                        .forEach(alarm -> owners.computeIfAbsent(alarm.group(2), first -> new TreeSet<>())
                                .add(alarm.group(1) == null ? 0 : Long.parseUnsignedLong(alarm.group(1))));
            }
        });
        // "alarm disarm" clears all alarms at once, which allows writes again. So it is advised only if the voters are
        // known to have the same data, or if NOSPACE is the only alarm.
        boolean alone = survey.members.size() == 1;
        boolean sound = alone
                || (!agreeing.isEmpty()
                        && survey.members.values().stream()
                                .allMatch(one -> one.learner() || agreeing.contains(one.id())));
        boolean mayDisarm = sound || owners.keySet().equals(Set.of("NOSPACE"));
        owners.forEach((type, ids) -> {
            String text = "the alarm " + type + " refuses writes";
            if (type.equals("NOSPACE") && reportsCause(survey, text, mayDisarm)) {
                return;
            }
            boolean complete = survey.members.values().stream()
                    .allMatch(one -> one.learner() || survey.reached.containsKey(one.id()));
            String cause = type.equals("NOSPACE")
                    ? ", although " + (complete ? "all members have" : "the members that responded have") + " room"
                    : alone
                            ? ", and it has no peer to compare with"
                            : sound ? ", although all voters have the same data" : "";
            String check = alone && !type.equals("NOSPACE") ? "save a snapshot and check the keys, then " : "";
            String remedy = survey.findings.database && type.equals("NOSPACE")
                    ? "wait, since the instances end this alarm when they have room"
                    : mayDisarm
                            ? check + "run `" + DISARM + "`"
                            : "make sure that this command finds the same data on all voters, and then disarm the alarm";
            ids.forEach(id -> survey.findings.problem(Check.ALARMS, survey.name(id), text + cause, remedy));
        });
    }

    /**
     * Reports the NOSPACE alarm with its cause, and returns whether a member has reported a cause. Only the first cause
     * in {@link #SPACE} is reported. A large history precedes fragmentation there, since its remedy also defragments.
     */
    private static boolean reportsCause(Survey survey, String text, boolean mayDisarm) {
        for (ProblemCode code : SPACE) {
            List<Long> full = survey.reached.keySet().stream()
                    .filter(id -> survey.has(id, code))
                    .toList();
            if (!full.isEmpty()) {
                Problem cause = survey.take(full.get(0), code).get(0);
                String remedy = cause.remedy();
                if (mayDisarm && !survey.hasAutopilot() && !survey.findings.database) {
                    remedy = remedy.endsWith("`")
                            ? remedy.substring(0, remedy.length() - 1) + "; " + DISARM + "`"
                            : remedy + ". Then run `" + DISARM + "`";
                }
                for (long id : full) {
                    survey.findings.problem(Check.ALARMS, survey.name(id), text + ", since " + cause.cause(), remedy);
                }
                survey.reached
                        .keySet()
                        .forEach(id ->
                                survey.take(id, code == ProblemCode.DISK_FULL ? new ProblemCode[] {code} : SPACE));
                return true;
            }
        }
        return false;
    }
}
