/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import dev.quorate.server.raft.start.StoreClaim.Kind;
import dev.quorate.server.raft.start.StoreClaim.Reaction;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Decides whether a plain store, or a member that is about to bootstrap, may begin to serve. It has no clock and no
 * network. Not thread-safe.
 *
 * <p>Each instance listens before it asks, so of two instances at least one reaches the other. If a plain store reaches
 * an empty instance, the latter discards what it has learned so far, and asks again.
 *
 * <p>An embedded instance needs an answer from each URL, because an absent instance may serve a store without a peer
 * port. Only if its cluster has already formed does it join without the others.
 */
final class StoreCheck {

    private final List<String> urls;
    private final Set<String> pending = new TreeSet<>();
    private final boolean needsAll;
    private StoreClaim own;
    private int round;
    private boolean yielded;
    private boolean formed;

    StoreCheck(StoreClaim own, List<String> urls, boolean needsAll) {
        this.needsAll = needsAll;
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
        settle(url, askedIn, reaction == Reaction.IGNORE && !(needsAll && own.isBeside(answer)));
        return reaction;
    }

    /** @param hasOtherUrl whether the same instance answers at another URL */
    void unanswered(String url, int askedIn, boolean hasOtherUrl) {
        settle(url, askedIn, !needsAll || hasOtherUrl);
    }

    /** Returns whether this instance may serve. After that it never yields. */
    boolean tryServe() {
        if (!yielded && (pending.isEmpty() || formed)) {
            own = own.serving();
        }
        return own.serves();
    }

    private Reaction judge(StoreClaim other) {
        Reaction reaction = own.against(other);
        formed |= needsAll && own.kind() == Kind.EMPTY && other.kind() == Kind.MEMBER && !own.isBeside(other);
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
