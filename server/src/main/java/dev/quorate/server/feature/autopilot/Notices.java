/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot;

import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.logging.Logs;
import dev.quorate.member.problem.ProblemList;
import dev.quorate.server.feature.autopilot.decision.WaitDecision;
import dev.quorate.server.feature.autopilot.state.Report;
import dev.quorate.server.feature.autopilot.state.Survey;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Holds the problems of the autopilot: what it waits for, and the states that only an operator can end. The member's
 * {@link ProblemList} polls these problems, and calls this class back to log each of them once. Thread-safe.
 */
final class Notices implements ProblemList.Journal {
    private static final Logger LOG = Logs.of(Notices.class);
    private static final String GAUGE = "quorate_autopilot_problem";
    private static final String HELP = "1 for each state of the autopilot that needs an operator.";
    private static final long LOG_MILLIS = 10_000;
    private static final int WAIT_ELECTIONS = 3; // a shorter wait is normal
    private static final int EXPIRY_ELECTIONS = 15;
    private static final int COUNT_MAX = 64; // bounds the memory, since callers choose the names in the problems

    private final LocalInstance self;
    private final Metrics metrics;
    private final Clock clock;
    private final Consumer<String> waitListener;

    // Guarded by this.
    private final Map<String, Seen> reported = new TreeMap<>(); // by code and subject
    private @Nullable Seen wait; // with the time at which the wait began
    private String waitText = "";
    private String loggedText = "";
    private long loggedMillis;

    private record Seen(Problem problem, long millis) {}

    Notices(LocalInstance self, Metrics metrics, Clock clock, Consumer<String> waitListener) {
        this.self = self;
        this.metrics = metrics;
        this.clock = clock;
        this.waitListener = waitListener;
    }

    /** Reports a problem that needs an operator. It ends when it has not been reported again for a while. */
    synchronized void report(Problem problem) {
        String key = problem.code() + " " + problem.subject();
        if (reported.size() < COUNT_MAX || reported.containsKey(key)) {
            reported.put(key, new Seen(problem, millis()));
        }
    }

    /** Reports a wait for the seeds, with their answers and the remedy that fits them. */
    void waitFor(String goal, Report own, Survey survey) {
        waitFor(
                goal + ": " + Sentences.describe(survey),
                Sentences.remedy(WaitDecision.of(own, self.seeds(), survey), WaitDecision.advisesCheck(own, survey)));
    }

    /** @param remedy empty if the wait may end by itself */
    synchronized void waitFor(String goal, String remedy) {
        waitText = goal + (remedy.isEmpty() || goal.endsWith(": ") ? "" : ". ") + remedy;
        waitListener.accept(waitText);
        Problem problem = ProblemCode.AUTOPILOT_WAITS.of("the autopilot waits for " + goal);
        wait = new Seen(remedy.isEmpty() ? problem : problem.withRemedy(remedy), wait == null ? millis() : wait.millis);
    }

    synchronized void endWait() {
        wait = null;
    }

    synchronized List<Problem> current() {
        long now = millis();
        reported.values().removeIf(seen -> now - seen.millis > EXPIRY_ELECTIONS * self.electionMillis());
        long normalMillis = Math.min(LOG_MILLIS, WAIT_ELECTIONS * self.electionMillis());
        return Stream.concat(
                        Stream.ofNullable(wait).filter(seen -> now - seen.millis >= normalMillis),
                        reported.values().stream())
                .map(Seen::problem)
                .toList();
    }

    @Override
    public synchronized void begun(Problem problem) {
        if (ProblemCode.AUTOPILOT_WAITS.is(problem)) {
            loggedText = waitText;
            loggedMillis = millis();
            LOG.atWarn()
                    .addKeyValue("name", self.config().name())
                    .addKeyValue("for", waitText)
                    .log("autopilot waits");
        } else {
            metrics.gauge(GAUGE, HELP, () -> 1, labels(problem));
            LOG.atError()
                    .addKeyValue("code", problem.code())
                    .addKeyValue("problem", problem.cause())
                    .addKeyValue("remedy", problem.remedy())
                    .log("autopilot needs an operator");
        }
    }

    /** Logs a problem again if its text has changed. The text of a wait changes often, so that is rate-limited. */
    @Override
    public synchronized void lasts(Problem before, Problem now) {
        if (ProblemCode.AUTOPILOT_WAITS.is(now)) {
            if (!waitText.equals(loggedText) && millis() - loggedMillis >= LOG_MILLIS) {
                begun(now);
            }
        } else if (!Arrays.equals(labels(before), labels(now))) {
            metrics.removeGauge(GAUGE, HELP, labels(before));
            begun(now);
        }
    }

    @Override
    public void ended(Problem problem) {
        if (ProblemCode.AUTOPILOT_WAITS.is(problem)) {
            LOG.atInfo().addKeyValue("name", self.config().name()).log("autopilot waits no longer");
        } else {
            metrics.removeGauge(GAUGE, HELP, labels(problem));
            LOG.atInfo().addKeyValue("problem", problem.cause()).log("autopilot no longer sees a problem");
        }
    }

    private static String[] labels(Problem problem) {
        return new String[] {"problem", problem.cause(), "remedy", problem.remedy()};
    }

    private long millis() {
        return TimeUnit.NANOSECONDS.toMillis(clock.monotonicNanos());
    }
}
