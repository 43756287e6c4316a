/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.problem.check;

import dev.quorate.api.platform.Clock;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.logging.Logs;
import dev.quorate.member.problem.ProblemList;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;

/**
 * Reports each follower that is far behind its leader, in entries or in time, with its speed and the time that it still
 * needs. Its methods are called by one thread at a time.
 */
final class LaggingFollowers implements ProblemList.Journal {
    private static final Logger LOG = Logs.of(LaggingFollowers.class);
    private static final long LAG_ENTRIES_MAX = 5000;
    private static final long LAG_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);
    private static final int COMMITS_MAX = 1000;
    private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Supplier<List<Follower>> followers;
    private final Clock clock;
    private Map<Long, Window> windows = Map.of();
    private Map<Long, NavigableMap<Long, Long>> lacking =
            Map.of(); // by follower, when each commit index was first seen

    /**
     * @param verb "receives" if the leader measures the follower, and "applies" if that measures itself
     * @param commitIndex the last entry that is known to be committed
     * @param matchIndex the last entry that the follower has confirmed or applied
     * @param timed whether it is a connected voter, on which the next failover or restart relies
     */
    record Follower(long id, String name, String verb, long commitIndex, long matchIndex, boolean timed) {}

    /** @param speed describes the previous window; empty if there was none */
    private record Window(Follower start, long nanos, String speed) {}

    LaggingFollowers(Supplier<List<Follower>> followers, Clock clock) {
        this.followers = followers;
        this.clock = clock;
    }

    List<Problem> problems() {
        long now = clock.monotonicNanos();
        Map<Long, Window> next = new HashMap<>();
        Map<Long, NavigableMap<Long, Long>> stillLacking = new HashMap<>();
        List<Problem> found = new ArrayList<>();
        for (Follower follower : followers.get()) {
            long lag = follower.commitIndex - follower.matchIndex;
            NavigableMap<Long, Long> commits = lackedCommits(follower, now);
            stillLacking.put(follower.id, commits);
            boolean late = !commits.isEmpty() && now - commits.firstEntry().getValue() >= LAG_NANOS_MAX;
            if (lag > LAG_ENTRIES_MAX || late) {
                Window window = windows.getOrDefault(follower.id, new Window(follower, now, ""));
                if (now - window.nanos >= WINDOW_NANOS) {
                    window = new Window(follower, now, speed(window.start, follower, now - window.nanos));
                }
                next.put(follower.id, window);
                found.add(ProblemCode.LAG_FOLLOWER.of(
                        Long.toHexString(follower.id),
                        follower.name + " is " + lag + " entries behind the leader"
                                + (lag > LAG_ENTRIES_MAX ? "" : ", which is more than 10 s") + window.speed));
            }
        }
        windows = next;
        lacking = stillLacking;
        return found;
    }

    private NavigableMap<Long, Long> lackedCommits(Follower follower, long now) {
        NavigableMap<Long, Long> commits = lacking.getOrDefault(follower.id, new TreeMap<>());
        if (commits.size() < COMMITS_MAX) {
            commits.putIfAbsent(follower.commitIndex, now);
        }
        commits.headMap(follower.timed ? follower.matchIndex : Long.MAX_VALUE, true)
                .clear();
        return commits;
    }

    /** A follower that confirms nothing is down or gets a snapshot. Its first confirmation is a jump, and no speed. */
    private static String speed(Follower before, Follower now, long nanos) {
        long received = now.matchIndex - before.matchIndex;
        long written = now.commitIndex - before.commitIndex;
        if (received <= 0 || before.matchIndex == 0) {
            return "";
        }
        double seconds = nanos / 1e9;
        String rates = ". It " + now.verb + " " + Math.round(received / seconds) + " entries per second, and "
                + Math.round(written / seconds) + " are written";
        if (received <= written) {
            return rates + ", so it cannot catch up";
        }
        double left = (now.commitIndex - now.matchIndex) * seconds / (received - written);
        return rates + ", so it needs about " + (long) Math.ceil(left) + " s more";
    }

    /** Logs the progress once per window. */
    @Override
    public void lasts(Problem before, Problem now) {
        Window window = windows.get(Long.parseUnsignedLong(now.subject(), 16));
        if (window != null && !window.speed.isEmpty() && !before.cause().endsWith(window.speed)) {
            LOG.atInfo().addKeyValue("progress", now.cause()).log("a follower is behind");
        }
    }
}
