/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import dev.quorate.server.raft.start.StoreClaim.Reaction;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Decides whether a plain store, or a member that is about to bootstrap, may begin to serve. It has no clock and no
 * network. Not thread-safe.
 *
 * <p>Each instance listens before it asks, so of two instances at least one reaches the other. If a plain store reaches
 * an empty instance, the latter discards what it has learned so far, and asks again.
 */
final class StoreCheck {
    /** After so many failures in a row, a host counts as down: a new cluster needs only a majority. */
    static final int ATTEMPTS = 3;

    /** Why a URL has given no answer. */
    enum Silence {
        /** The connection was refused, or no store is there. A server takes any silence for this. */
        ABSENT,
        /** Connecting has timed out, or the connection was lost. */
        UNREACHABLE,
        /** A process has accepted the call, but has not answered in time. */
        STALLED
    }

    private final List<String> urls;
    private final Set<String> pending = new TreeSet<>();
    private final Map<String, Integer> failures = new HashMap<>();
    private StoreClaim own;
    private int round;
    private boolean yielded;

    StoreCheck(StoreClaim own, List<String> urls) {
        this.own = own;
        this.urls = urls;
        pending.addAll(urls);
    }

    StoreClaim own() {
        return own;
    }

    /** Returns the value to pass with the result of a call that begins now. */
    int round() {
        return round;
    }

    /** Returns the URLs that keep this instance from serving. */
    List<String> pending() {
        return own.serves() ? List.of() : List.copyOf(pending);
    }

    /** Called before the answer to another instance is taken from {@link #own}. */
    Reaction called(StoreClaim caller) {
        Reaction reaction = judge(caller);
        if (reaction == Reaction.WAIT) {
            round++;
            pending.addAll(urls);
        }
        return reaction;
    }

    Reaction answered(String url, int askedIn, StoreClaim answer) {
        Reaction reaction = judge(answer);
        failures.remove(url);
        settle(url, askedIn, reaction == Reaction.IGNORE);
        return reaction;
    }

    void unanswered(String url, int askedIn, Silence silence) {
        if (silence == Silence.UNREACHABLE) {
            settle(url, askedIn, failures.merge(url, 1, Integer::sum) >= ATTEMPTS);
        } else {
            failures.remove(url);
            settle(url, askedIn, silence == Silence.ABSENT);
        }
    }

    /** Returns whether this instance may serve. After that it never yields. */
    boolean tryServe() {
        if (!yielded && pending.isEmpty()) {
            own = own.serving();
        }
        return own.serves();
    }

    private Reaction judge(StoreClaim other) {
        Reaction reaction = own.against(other);
        yielded |= reaction == Reaction.YIELD;
        return reaction;
    }

    private void settle(String url, int askedIn, boolean clear) {
        if (!clear) {
            pending.add(url);
        } else if (askedIn == round) {
            pending.remove(url);
        }
    }
}
