/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.problem;

import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.event.Level;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * The current and recent problems of a member. It polls its sources, logs each problem when it begins and ends, and has
 * a gauge for it meanwhile. A problem ends when no source returns it. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class ProblemList implements AutoCloseable {
    /** Interval at which {@link #poll} must be called. */
    public static final long INTERVAL_MILLIS = 1000;

    private static final Logger LOG = Logs.of(ProblemList.class);
    private static final String GAUGE = "quorate_problem";
    private static final String HELP = "1 for each current problem of this member. /problems has cause and remedy.";
    private static final Duration RECENT = Duration.ofHours(1);
    private static final Journal STANDARD = new Journal() {};
    private static final int COUNT_MAX = 128; // of current problems, and of recent ones

    private final Clock clock;
    private final Metrics metrics;
    private final List<Source> sources = new CopyOnWriteArrayList<>();
    private final ReentrantLock polling = new ReentrantLock();
    private volatile List<Problem> all = List.of();
    private boolean closed; // guarded by polling
    private Map<List<String>, Journal> journals = Map.of(); // of the current problems; guarded by polling

    /** Writes the problems of one source to the log. */
    public interface Journal {
        default void begun(Problem problem) {
            event(Level.WARN, problem)
                    .addKeyValue(
                            "error", problem.cause() + (problem.details().isEmpty() ? "" : ": " + problem.details()))
                    .addKeyValue("remedy", problem.remedy())
                    .log("a problem has begun");
        }

        /** Called at each later poll that still finds the problem. Its cause and remedy may have changed. */
        default void lasts(Problem before, Problem now) {}

        default void ended(Problem problem) {
            event(Level.INFO, problem).log("a problem has ended");
        }
    }

    private record Source(Supplier<List<Problem>> problems, Journal journal) {}

    public ProblemList(Clock clock, Metrics metrics) {
        this.clock = clock;
        this.metrics = metrics;
    }

    /** Adds a source of current problems. It must return at once. No two sources are called at the same time. */
    public void watch(Supplier<List<Problem>> source) {
        watch(source, STANDARD);
    }

    /** Adds a source whose problems have log lines of their own. */
    public void watch(Supplier<List<Problem>> source, Journal journal) {
        sources.add(new Source(source, journal));
    }

    /** Returns the current problems, and then those that have ended, all without their details. */
    public List<Problem> poll() {
        return pollWithDetails().stream().map(one -> one.withDetails("")).toList();
    }

    /** Returns the problems as root may see them. Does not wait for a poll of another thread. */
    public List<Problem> pollWithDetails() {
        if (polling.tryLock()) {
            try {
                if (!closed) {
                    Map<List<String>, Journal> next = new HashMap<>();
                    update(ask(next), next);
                    journals = next;
                }
            } finally {
                polling.unlock();
            }
        }
        return all;
    }

    private Map<List<String>, Problem> ask(Map<List<String>, Journal> next) {
        Map<List<String>, Problem> found = new LinkedHashMap<>();
        for (Source source : sources) {
            List<Problem> some;
            Journal journal = source.journal;
            try {
                some = source.problems.get();
            } catch (RuntimeException e) { // a check must not stop the member
                some = List.of(ProblemCode.TASKS_FAILING.of("checks", "a check has failed: " + FailureText.of(e)));
                journal = STANDARD;
            }
            for (Problem one : some.subList(0, Math.min(some.size(), COUNT_MAX - found.size()))) {
                found.putIfAbsent(key(one), one);
                next.putIfAbsent(key(one), journal);
            }
        }
        return found;
    }

    private void update(Map<List<String>, Problem> found, Map<List<String>, Journal> nextJournals) {
        Instant now = Instant.ofEpochMilli(clock.wallMillis());
        Map<List<String>, Problem> lasting = new HashMap<>();
        List<Problem> ended = new ArrayList<>();
        for (Problem old : all) {
            Instant end = old.ended();
            if (found.containsKey(key(old))) {
                lasting.put(key(old), end == null ? old : null);
            } else if (end == null) {
                metrics.removeGauge(GAUGE, HELP, labels(old));
                journals.getOrDefault(key(old), STANDARD).ended(old);
                ended.add(timed(old, old.since(), now));
            } else if (end.plus(RECENT).isAfter(now) && ended.size() < COUNT_MAX) {
                ended.add(old);
            }
        }
        List<Problem> next = new ArrayList<>();
        found.forEach((key, problem) -> {
            Problem before = lasting.get(key);
            Journal journal = nextJournals.getOrDefault(key, STANDARD);
            if (before == null) {
                metrics.gauge(GAUGE, HELP, () -> 1, labels(problem));
                journal.begun(problem);
            } else {
                journal.lasts(before, problem);
            }
            next.add(timed(problem, before == null ? now : before.since(), null));
        });
        next.addAll(ended);
        all = List.copyOf(next);
    }

    private static List<String> key(Problem problem) {
        return List.of(problem.code(), problem.subject());
    }

    private static String[] labels(Problem problem) {
        return new String[] {"code", problem.code(), "subject", problem.subject()};
    }

    private static Problem timed(Problem problem, Instant since, @Nullable Instant ended) {
        return new Problem(
                problem.code(), problem.subject(), problem.cause(), problem.remedy(), since, ended, problem.details());
    }

    private static LoggingEventBuilder event(Level level, Problem problem) {
        return LOG.atLevel(level).addKeyValue("code", problem.code()).addKeyValue("subject", problem.subject());
    }

    /** When this returns, no source is called any more. */
    @Override
    public void close() {
        polling.lock();
        try {
            closed = true;
        } finally {
            polling.unlock();
        }
    }
}
