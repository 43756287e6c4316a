/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.recipe.ChangeFeed;
import dev.quorate.recipe.Claim;
import dev.quorate.recipe.LocalView;
import dev.quorate.recipe.LockQueues;
import dev.quorate.recipe.PageSizes;
import dev.quorate.recipe.Role;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Threads of a {@link SlowClient}. Each one takes a hold or opens a subscription, and keeps it until {@link #close}.
 */
final class Crowd {
    private final SlowClient client;
    private final Set<Claim> holds = new LinkedHashSet<>();
    private final List<Runnable> subscriptions = new ArrayList<>(); // each closes one
    private final BitSet notified = new BitSet();
    private int threads;
    private int served;
    private int ended;
    private boolean closed;

    Crowd(SlowClient client) {
        this.client = client;
    }

    /** Waits without a timeout, as {@code lock}, {@code readLock} and {@code permit} do. */
    void lock(String name, Role role) {
        threads++;
        LockQueues.Target target = new LockQueues.Target(
                Bytes.EMPTY,
                Bytes.utf8(name),
                Bytes.utf8("4711@host"),
                role,
                role.sharesClaims(true) ? null : new Object());
        LockQueues.Waiter waiter = client.newClaims().await(client.queues, target, client.services, () -> true);
        client.when(waiter.ended(), (_, failure) -> {
            require(failure == null, "a caller without a timeout waits until it holds", failure);
            hold(Objects.requireNonNull(waiter.leave()));
        });
    }

    /** Claims a free key. */
    void claim(String key) {
        threads++;
        Claim claim = client.newClaims().take(client.services, Bytes.utf8(key), Bytes.utf8("value"));
        client.when(claim.acquired(), (_, failure) -> {
            require(failure == null, "a free key is claimed", failure);
            hold(claim);
        });
    }

    private void hold(Claim claim) {
        served++;
        holds.add(claim);
        client.when(claim.lost(), (_, _) -> require(false, "a slow client loses no hold", claim.key()));
        client.when(claim.revoked(), (_, failure) -> onEnd(failure));
        if (closed) {
            release(claim);
        }
    }

    private void release(Claim claim) {
        holds.remove(claim);
        require(claim.release(), "a slow client loses no hold", claim.key());
    }

    void view(String prefix) {
        LocalView view = LocalView.start(
                client.services, client.turns, range(prefix), PageSizes.KEYS_MAX, client.newLog(), newListener());
        subscribe(view.started(), view.ended(), view::close);
    }

    void watch(String prefix) {
        ChangeFeed feed =
                ChangeFeed.start(client.services, client.turns, range(prefix), 0, client.newLog(), newListener());
        subscribe(feed.started(), feed.ended(), feed::close);
    }

    private static KeyRange range(String prefix) {
        return KeyRange.prefix(Bytes.utf8(prefix));
    }

    private ChangeFeed.Listener newListener() {
        int number = threads++;
        return (events, _) -> {
            if (!events.isEmpty()) {
                notified.set(number);
            }
            return CompletableFuture.completedFuture(null);
        };
    }

    private void subscribe(CompletionStage<Void> start, CompletionStage<Void> end, Runnable close) {
        subscriptions.add(close);
        client.when(start, (_, failure) -> {
            require(failure == null, "a subscription starts", failure);
            served++;
        });
        client.when(end, (_, failure) -> onEnd(failure));
    }

    private void onEnd(@Nullable Throwable failure) {
        require(closed && failure == null, "a hold or subscription ends only when it is closed", failure);
        ended++;
    }

    /** Returns how many threads have got their hold or subscription. */
    int served() {
        return served;
    }

    int subscriptions() {
        return subscriptions.size();
    }

    /** Returns whether each subscription has delivered a change. */
    boolean isNotified() {
        return notified.cardinality() == subscriptions.size();
    }

    /** Ends all holds and subscriptions at once. Threads that still wait release their holds when they get them. */
    void close() {
        closed = true;
        List.copyOf(holds).forEach(this::release);
        subscriptions.forEach(Runnable::run);
    }

    boolean isEnded() {
        return ended == threads;
    }

    private void require(boolean condition, String rule, @Nullable Object detail) {
        if (!condition) {
            throw client.world.rules().violated(rule, String.valueOf(detail), this, client);
        }
    }

    @Override
    public String toString() {
        return threads + " threads, " + served + " served, " + notified.cardinality() + " notified, " + ended
                + " ended";
    }
}
