/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.model.LeaseKeepAliveRequest;
import dev.quorate.api.model.LeaseKeepAliveResponse;
import dev.quorate.api.rpc.LeaseMethods;
import dev.quorate.client.channel.Channel;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Renewals of many leases on one stream. A lease has at most one request in flight. Callers who come meanwhile share
 * the next one, so a response always proves a renewal after the call.
 *
 * <p>Without a response within 500 ms, or twice the time that the last one took, a renewal is retried on the next
 * endpoint or on a new connection. The other calls move with it, unless the member has just served one with its
 * leader's help.
 *
 * <p>Renewals have their own timer, and their own connection if the channel offers one. Until that is open, they share
 * that of the other calls, so a lease survives while no further connection is possible. Their own may lead to another
 * member, as behind a load balancer, so a response there makes the client probe a shared connection that is silent.
 */
@SuppressWarnings("UndefinedEquals") // the sets hold futures by their identity
final class Renewals extends Exchange {
    private static final long PATIENCE_NANOS = 500_000_000;
    private static final long UNUSED_NANOS = 30_000_000_000L;

    /** Last part of the wait. It starts when the timer runs, so that a client that has paused reads its responses. */
    private static final long GRACE_NANOS = 100_000_000;

    /** Most requests in flight, all of which are sent again if one is late. */
    private static final int SENT_MAX = 256;

    private static final int TTLS_MAX = 10_000;

    private final SequencedMap<Long, Set<CompletableFuture<LeaseKeepAliveResponse>>> sent = new LinkedHashMap<>();
    private final SequencedMap<Long, Set<CompletableFuture<LeaseKeepAliveResponse>>> waiting = new LinkedHashMap<>();

    private final Map<Long, Long> sentNanos = new HashMap<>(); // by lease, like the next one
    private final Map<Long, Long> ttlNanos = new HashMap<>();
    private long lastTookNanos;
    private @Nullable Endpoint endpoint; // of the last call
    private boolean apart; // that call has the connection for renewals
    private @Nullable Endpoint next; // of the next attempt, in place of that of the other calls
    private boolean away; // from the member of the other calls
    private int detours;
    private boolean inGrace;

    Renewals(Calls calls) {
        super(
                calls,
                LeaseMethods.KEEP_ALIVE,
                calls.session().settings.retries(),
                calls.session().settings.scheduler().renewals());
    }

    /** Renews a lease. May be called from any thread. */
    CompletableFuture<LeaseKeepAliveResponse> renew(long id, long limitNanos) {
        CompletableFuture<LeaseKeepAliveResponse> result = new CompletableFuture<>();
        execute(() -> {
            waiting.computeIfAbsent(id, key -> new HashSet<>()).add(result);
            if (isReady() && !maybeLeaveSharedConnection()) {
                sendIfDue(id);
            } else {
                begin();
            }
        });
        Future<?> timer = limitNanos == Calls.NO_LIMIT
                ? null
                : scheduler.schedule(
                        () -> result.completeExceptionally(EtcdError.CONTEXT_DEADLINE_EXCEEDED.exception()),
                        limitNanos);
        var _ = result.whenComplete((response, failure) -> {
            if (timer != null) {
                timer.cancel(false);
            }
            if (failure != null) {
                execute(() -> forget(id, result));
            }
        });
        return result;
    }

    @SuppressWarnings("CollectionUndefinedEquality") // futures are compared by identity
    private void forget(long id, CompletableFuture<LeaseKeepAliveResponse> result) {
        waiting.computeIfPresent(id, (key, callers) -> callers.remove(result) && callers.isEmpty() ? null : callers);
        sent.getOrDefault(id, new HashSet<>()).remove(result);
        if (!isReady() && waiting.isEmpty() && sent.values().stream().allMatch(Set::isEmpty)) {
            sent.clear();
            stop();
        }
    }

    /** Fills the window, the longest waiting lease first. */
    private void sendWaiting() {
        waiting.keySet().stream()
                .filter(id -> !sent.containsKey(id))
                .limit(SENT_MAX - sent.size())
                .toList()
                .forEach(this::sendIfDue);
    }

    private void sendIfDue(long id) {
        if (sent.size() < SENT_MAX && !sent.containsKey(id) && waiting.containsKey(id)) {
            sent.put(id, waiting.remove(id));
            sentNanos.put(id, scheduler.nanos());
            send(LeaseMethods.KEEP_ALIVE.request().encode(new LeaseKeepAliveRequest(id)));
            if (sent.size() == 1) {
                awaitResponse(patienceNanos());
            }
        }
    }

    /** Does not wait for the shared connection, whose thread may be busy. */
    @Override
    CompletableFuture<Endpoint> choose() {
        Endpoint preset = next;
        next = null;
        if (preset != null) {
            return CompletableFuture.completedFuture(preset);
        }
        away = false;
        CompletableFuture<Endpoint> chosen = super.choose().copy();
        Endpoint current = calls.session().endpoints.current();
        if (!chosen.isDone() && hasOwnChannel(current)) {
            var _ = current.channel.renewals().connect().thenRun(() -> chosen.complete(current));
        }
        return chosen;
    }

    private static boolean hasOwnChannel(Endpoint at) {
        return !at.channel.renewals().equals(at.channel);
    }

    @Override
    Channel channelOf(Endpoint chosen) {
        Channel own = chosen.channel.renewals();
        endpoint = chosen;
        apart = hasOwnChannel(chosen) && own.isConnected();
        if (hasOwnChannel(chosen) && !apart) {
            var _ = own.connect()
                    .thenRun(() -> execute(() -> {
                        if (isReady() && !sent.isEmpty()) {
                            maybeLeaveSharedConnection();
                        }
                    }));
        }
        return apart ? own : chosen.channel;
    }

    private boolean maybeLeaveSharedConnection() {
        Endpoint at = Objects.requireNonNull(endpoint);
        boolean leaves = !apart && hasOwnChannel(at) && at.channel.renewals().isConnected();
        if (leaves) {
            next = at;
            restart(false);
        }
        return leaves;
    }

    /** Short enough to save a lease of a few seconds. It grows if all members are slow. */
    @Override
    long patienceNanos() {
        return sent.isEmpty()
                ? UNUSED_NANOS
                : Math.max(learnedNanos(), PATIENCE_NANOS << Math.min(silentRounds(), 4)) - GRACE_NANOS;
    }

    /**
     * Only the first attempt waits longer on a slow link, and only for a part of each TTL, so that the leases survive.
     */
    private long learnedNanos() {
        return hasMoved() || 2 * lastTookNanos <= PATIENCE_NANOS
                ? 0
                : sent.keySet().stream()
                        .mapToLong(id -> ttlNanos.getOrDefault(id, 0L) / 4)
                        .reduce(2 * lastTookNanos, Math::min);
    }

    @Override
    void onSilence() {
        if (!sent.isEmpty() && !inGrace) {
            inGrace = true;
            awaitResponse(GRACE_NANOS);
            return;
        }
        Endpoint silent = Objects.requireNonNull(endpoint);
        if (apart || (sent.isEmpty() && hasOwnChannel(silent))) {
            silent.channel.renewals().disconnect();
        }
        if (sent.isEmpty()) {
            stop();
        } else if (!canMove()) {
            awaitResponse(patienceNanos());
        } else if (silent.isServing(scheduler.nanos())) {
            next = calls.session().endpoints.other(silent, detours++);
            away = !next.equals(silent);
            restart(true);
        } else {
            move();
        }
    }

    @Override
    void onReady() {
        sent.reversed().forEach((id, callers) -> {
            callers.addAll(waiting.getOrDefault(id, Set.of()));
            if (!callers.isEmpty()) {
                waiting.putFirst(id, callers);
            }
        });
        sent.clear();
        sentNanos.clear();
        inGrace = false;
        sendWaiting();
    }

    @Override
    void onResponse(Bytes message) {
        LeaseKeepAliveResponse response = LeaseMethods.KEEP_ALIVE.response().decode(message);
        Set<CompletableFuture<LeaseKeepAliveResponse>> callers = sent.remove(response.id());
        lastTookNanos =
                scheduler.nanos() - Objects.requireNonNullElse(sentNanos.remove(response.id()), scheduler.nanos());
        if (ttlNanos.size() >= TTLS_MAX) {
            ttlNanos.clear(); // most of those leases have ended
        }
        ttlNanos.put(response.id(), TimeUnit.SECONDS.toNanos(response.ttlSeconds()));
        accepted();
        inGrace = false;
        sendWaiting();
        awaitResponse(patienceNanos());
        pull();
        if (isRetired() && canMove()) {
            move();
        } else if (away && sent.isEmpty()) {
            stop(); // the next renewal tries the member of the other calls again
        } else if (apart && canMove()) {
            probeIfSilent();
        }
        if (callers != null) {
            callers.forEach(caller -> caller.complete(response));
        }
    }

    /** A member ends the stream with the error of the oldest request. Such an error does not concern later ones. */
    @Override
    void onFailure(EtcdException failure) {
        List<CompletableFuture<LeaseKeepAliveResponse>> failed = new ArrayList<>();
        boolean ofOldest = failure.code() == StatusCode.PERMISSION_DENIED && !sent.isEmpty();
        if (ofOldest) {
            failed.addAll(sent.remove(sent.keySet().iterator().next()));
        } else {
            sent.values().forEach(failed::addAll);
            waiting.values().forEach(failed::addAll);
            sent.clear();
            waiting.clear();
        }
        failed.forEach(caller -> caller.completeExceptionally(failure));
        if (!sent.isEmpty() || !waiting.isEmpty()) {
            begin();
        }
    }
}
