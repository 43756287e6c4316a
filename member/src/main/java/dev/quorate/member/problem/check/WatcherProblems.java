/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.problem.check;

import dev.quorate.api.inbound.Caller;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.memory.WatchMemory;
import dev.quorate.api.message.RequestText;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.watch.WatchHub.Usage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Finds clients that leak watchers, or do not read their events. Called by one thread at a time. */
final class WatcherProblems {
    /** From this number on, watchers can be the reason for a lack of memory. */
    static final int WATCHERS_MIN = 1000;

    private static final int CONNECTION_WATCHERS_MAX = 10_000;
    private static final long BEHIND_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final Function<Caller, String> names;
    private Map<Long, Lag> lags = Map.of(); // by stream

    private record Lag(long sinceNanos, long revisions) {}

    WatcherProblems(Function<Caller, String> names) {
        this.names = names;
    }

    /** @param memory the share that holds connections and watchers */
    List<Problem> problems(List<Usage> streams, MemoryShare memory, long nowNanos) {
        List<Problem> found = new ArrayList<>();
        Map<String, Integer> byConnection = new HashMap<>();
        Map<Long, Lag> next = new HashMap<>();
        List<Usage> stuck = new ArrayList<>();
        long total = 0;
        for (Usage one : streams) {
            total += one.watchers();
            byConnection.merge(one.caller().address(), one.watchers(), Integer::sum);
            if (one.behind() > 0) {
                Lag lag = lags.get(one.stream());
                lag = lag == null || one.behind() < lag.revisions ? new Lag(nowNanos, one.behind()) : lag;
                next.put(one.stream(), lag);
                if (nowNanos - lag.sinceNanos >= BEHIND_NANOS) {
                    stuck.add(one);
                }
            }
        }
        lags = next;
        // A stream with many watchers gets only half of the share.
        boolean tight = total * WatchMemory.WATCHER_BYTES > memory.limitBytes() / 8
                && memory.usedBytes() > memory.limitBytes() / 5 * 2;
        Usage top = streams.stream()
                .max(Comparator.comparing(
                        one -> byConnection.getOrDefault(one.caller().address(), 0)))
                .orElse(null);
        int most = top == null ? 0 : byConnection.getOrDefault(top.caller().address(), 0);
        if (top != null
                && (tight || (most >= CONNECTION_WATCHERS_MAX && !top.caller().trusted()))) {
            found.add(ProblemCode.CLIENTS_WATCHERS
                    .of("clients hold " + total + " watchers in " + streams.size() + " streams"
                            + (tight ? ", so the memory for further ones is running out" : ""))
                    .withDetails(most + " are on one connection from " + describe(top)));
        }
        stuck.stream()
                .max(Comparator.comparingLong(Usage::behind))
                .ifPresent(worst -> found.add(ProblemCode.CLIENTS_SLOW_WATCHERS
                        .of(stuck.size() + " watch streams are read too slowly or not at all, and are up to "
                                + worst.behind() + " revisions behind")
                        .withDetails("the slowest is from " + describe(worst))));
        return found;
    }

    private String describe(Usage stream) {
        return names.apply(stream.caller()) + ", which watches " + RequestText.quote(stream.key());
    }
}
