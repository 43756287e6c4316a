/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.problem.check;

import dev.quorate.api.model.Member;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.membership.Membership;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.apiguardian.api.API;

/** Remembers how the connections to the peers fare, and judges that. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class PeerProblems {
    /** A peer that is not connected is dialled, and a connected one is probed, several times within this period. */
    private static final long FRESH_NANOS = TimeUnit.SECONDS.toNanos(20);

    private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final long DRIFT_MILLIS_MAX = 1000;
    private static final int SLOW_PROBES = 3;
    private static final int BREAKS_MIN = 3;
    private static final Pattern TLS = Pattern.compile("x509: |tls: |(?i:fatal alert|\\bssl)");
    private static final Pattern MISMATCH =
            Pattern.compile("cluster ID mismatch|incompatible version|to field mismatch|failed to find local node");

    private final Clock clock;
    private final long slowNanos;
    private final Map<Long, Link> links = new HashMap<>();
    private final Map<Long, Breaks> breaks = new HashMap<>();

    /** Lost connections to a peer since it last refused one, as it does while it restarts. */
    private static final class Breaks {
        final RecentCount recent = new RecentCount(1);
        long lastNanos;
    }

    private static final class Link {
        long seenNanos;
        long failedNanos; // since when
        String error = "";
        long errorNanos;
        long codeNanos; // since when the errors have had the same problem code
        int slowProbes; // in a row
        long roundTripNanos;
        long driftMillis;
    }

    public PeerProblems(Clock clock, long electionMillis) {
        this.clock = clock;
        slowNanos = TimeUnit.MILLISECONDS.toNanos(Math.max(1000, electionMillis) / 4);
    }

    private Link link(long id) {
        Link link = links.computeIfAbsent(id, first -> new Link());
        link.seenNanos = clock.monotonicNanos();
        return link;
    }

    /** Called when a peer was connected or disconnected. */
    public synchronized void reset(long id) {
        links.remove(id);
    }

    /** Called when a stream to or from a peer was lost. Streams that end together count once. */
    public synchronized void streamLost(long id) {
        long now = clock.monotonicNanos();
        Breaks lost = breaks.computeIfAbsent(id, first -> new Breaks());
        if (lost.recent.count(false, now) == 0 || now - lost.lastNanos >= GRACE_NANOS) {
            lost.recent.count(true, now);
            lost.lastNanos = now;
        }
    }

    /** A rejection also causes failures that say less, such as a closed connection. They do not replace it at once. */
    public synchronized void connectFailed(long id, String reason) {
        if (reason.contains("refused")) {
            breaks.remove(id);
        }
        Link link = link(id);
        link.failedNanos = link.error.isEmpty() ? link.seenNanos : link.failedNanos;
        if (codeOf(reason) != ProblemCode.MEMBERS_UNREACHABLE
                || codeOf(link.error) == ProblemCode.MEMBERS_UNREACHABLE
                || link.seenNanos - link.errorNanos > GRACE_NANOS) {
            link.codeNanos = codeOf(reason) == codeOf(link.error) ? link.codeNanos : link.seenNanos;
            link.error = reason.substring(0, Math.min(reason.length(), 500)); // it may quote a response
            link.errorNanos = link.seenNanos;
        }
    }

    public synchronized void roundTrip(long id, long nanos) {
        Link link = link(id);
        link.slowProbes = nanos > slowNanos ? link.slowProbes + 1 : 0;
        link.roundTripNanos = nanos;
    }

    public synchronized void clockDrift(long id, long millis) {
        link(id).driftMillis = millis;
    }

    private static ProblemCode codeOf(String error) {
        return TLS.matcher(error).find()
                ? ProblemCode.MEMBERS_TLS
                : MISMATCH.matcher(error).find() ? ProblemCode.MEMBERS_MISMATCH : ProblemCode.MEMBERS_UNREACHABLE;
    }

    private static String nameOf(Membership membership, long id) {
        Member peer = membership.member(id);
        return peer == null || peer.name().isEmpty() ? Long.toHexString(id) : peer.name();
    }

    /** Each cause reads as a sentence after the name of this member. */
    synchronized List<Problem> problems(Membership membership) {
        long now = clock.monotonicNanos();
        links.entrySet()
                .removeIf(one -> now - one.getValue().seenNanos > FRESH_NANOS || membership.isRemoved(one.getKey()));
        List<Problem> found = new ArrayList<>();
        breaks.values().removeIf(lost -> lost.recent.count(false, now) == 0);
        breaks.forEach((id, lost) -> {
            long count = lost.recent.count(false, now);
            if (count >= BREAKS_MIN && !membership.isRemoved(id)) {
                found.add(ProblemCode.MEMBERS_UNSTABLE.of(
                        Long.toHexString(id),
                        "lost the Raft stream with " + nameOf(membership, id) + " " + count + " times in a minute"));
            }
        });
        links.forEach((id, link) -> {
            Member peer = membership.member(id);
            String subject = Long.toHexString(id);
            String name = nameOf(membership, id);
            if (!link.error.isEmpty() && now - link.failedNanos >= GRACE_NANOS) {
                // Netty appends the address once more.
                String urls = peer == null ? "" : " at " + String.join(", ", peer.peerUrls());
                // A peer that starts also rejects connections for a moment.
                ProblemCode code =
                        now - link.codeNanos >= GRACE_NANOS ? codeOf(link.error) : ProblemCode.MEMBERS_UNREACHABLE;
                found.add(code.of(
                        subject,
                        "cannot connect to " + name + urls + ": " + link.error.replaceFirst(": \\S*/\\S+$", "")));
            }
            if (link.slowProbes >= SLOW_PROBES) {
                long millis = TimeUnit.NANOSECONDS.toMillis(link.roundTripNanos);
                found.add(
                        ProblemCode.MEMBERS_SLOW.of(subject, "measured a round trip of " + millis + " ms to " + name));
            }
            if (Math.abs(link.driftMillis) > DRIFT_MILLIS_MAX) {
                String offset = Math.abs(link.driftMillis) / 1000 + (link.driftMillis > 0 ? " s behind" : " s ahead");
                found.add(ProblemCode.MEMBERS_CLOCK.of(subject, "found the clock of " + name + " " + offset));
            }
        });
        return found;
    }
}
