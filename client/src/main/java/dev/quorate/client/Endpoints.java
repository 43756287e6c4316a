/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.text.FailureText;
import dev.quorate.client.channel.Channel;
import dev.quorate.recipe.Scheduler;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Chooses the endpoint of each call. Thread-safe; it calls no channel while it holds a lock. */
final class Endpoints implements Consumer<Endpoint> {
    /** Time after which the next endpoint is tried although the previous one has not failed, as in RFC 8305. */
    private static final long STAGGER_NANOS = 250_000_000;

    /** Time for which a failure to connect is reused, so that many waiting calls do not multiply the attempts. */
    private static final long FAILURE_NANOS = 50_000_000;

    private static final long AVOID_NANOS = 1_000_000_000;

    private final Function<String, ? extends Channel> channels;
    private final RemoteSettings settings;
    private final Scheduler scheduler;
    private final Set<Endpoint> open = ConcurrentHashMap.newKeySet(); // also retired ones that have calls
    private volatile List<Endpoint> all = List.of(); // changed under the lock of this, like the fields below
    private volatile boolean closed;
    private volatile long connectedNanos;
    private int current;
    private @Nullable Race race;
    private String lastOutage = "";
    private boolean warned;

    Endpoints(List<String> urls, Function<String, ? extends Channel> channels, RemoteSettings settings) {
        this.channels = channels;
        this.settings = settings;
        this.scheduler = settings.scheduler();
        this.connectedNanos = scheduler.nanos();
        set(urls);
        current = Math.floorMod(scheduler.nanos() / 1000, all.size()); // so that short commands use all members
    }

    int size() {
        return all.size();
    }

    List<String> urls() {
        List<String> urls = new ArrayList<>();
        for (Endpoint endpoint : all) {
            urls.add(endpoint.url);
        }
        return urls;
    }

    /** Replaces the endpoints. Changes nothing if a channel cannot be created. */
    void set(List<String> urls) {
        if (urls.isEmpty()) {
            throw new IllegalArgumentException("etcdclient: no available endpoints");
        }
        List<Endpoint> unused = new ArrayList<>();
        try {
            replace(urls, unused);
        } finally {
            for (Endpoint endpoint : unused) {
                endpoint.retire();
            }
        }
    }

    private synchronized void replace(List<String> urls, List<Endpoint> unused) {
        if (closed) {
            return;
        }
        List<String> known = urls();
        List<Endpoint> next = new ArrayList<>();
        for (String url : new LinkedHashSet<>(urls)) {
            if (known.contains(url)) {
                next.add(all.get(known.indexOf(url)));
            } else {
                Endpoint added = new Endpoint(url, channels.apply(url), scheduler.nanos(), this);
                unused.add(added); // in case a later one fails
                next.add(added);
            }
        }
        unused.clear();
        unused.addAll(all);
        unused.removeAll(next);
        current = all.isEmpty() ? 0 : Math.max(0, next.indexOf(all.get(current)));
        race = next.equals(all) ? race : null;
        open.addAll(next);
        all = next;
    }

    /** Removes an endpoint that has closed its channel. */
    @Override
    public void accept(Endpoint endpoint) {
        open.remove(endpoint);
    }

    /** Returns a connected endpoint, or fails with {@code UNAVAILABLE} if each one has failed to connect. */
    CompletableFuture<Endpoint> choose() {
        Endpoint preferred = settings.roundRobin() ? nextInTurn() : current();
        if (preferred.channel.isConnected()) {
            return CompletableFuture.completedFuture(preferred);
        }
        Race started;
        synchronized (this) {
            if (closed) {
                return CompletableFuture.failedFuture(EtcdError.CONTEXT_CANCELED.exception());
            } else if (race != null && race.isCurrent()) {
                return race.winner;
            }
            List<Endpoint> order = new ArrayList<>(all.subList(current, all.size()));
            order.addAll(all.subList(0, current));
            started = new Race(order);
            race = started;
        }
        started.run();
        return started.winner;
    }

    synchronized Endpoint current() {
        return all.get(current);
    }

    /** Returns one of the other endpoints, in turn by a number, or the given one if there is no other. */
    Endpoint other(Endpoint endpoint, int number) {
        List<Endpoint> others = new ArrayList<>(all);
        others.remove(endpoint);
        return others.isEmpty() ? endpoint : others.get(Math.floorMod(number, others.size()));
    }

    /** Returns whether calls have had to wait for a connection after a time. */
    boolean hasConnectedSince(long nanos) {
        return connectedNanos - nanos > 0;
    }

    private Endpoint nextInTurn() {
        List<Endpoint> list;
        int first;
        synchronized (this) {
            list = all;
            first = current;
            current = (current + 1) % list.size();
        }
        long now = scheduler.nanos();
        Endpoint avoided = null;
        for (int i = 0; i < list.size(); i++) {
            Endpoint endpoint = list.get((first + i) % list.size());
            boolean due = now - endpoint.avoidedUntilNanos >= 0;
            if (endpoint.channel.isConnected()) {
                if (due) {
                    return endpoint;
                }
                avoided = endpoint;
            } else if (due) {
                endpoint.avoidedUntilNanos = now + AVOID_NANOS;
                var _ = endpoint.channel.connect(); // for later calls
            }
        }
        return avoided == null ? list.get(first) : avoided;
    }

    /** Sends later calls to another endpoint. Calls in flight keep their connection. */
    synchronized void leave(Endpoint endpoint) {
        endpoint.avoidedUntilNanos = scheduler.nanos() + AVOID_NANOS;
        if (endpoint.equals(all.get(current))) {
            current = (current + 1) % all.size();
        }
    }

    /** Reports why there is no connection, once for each outage. */
    void warn() {
        String text;
        synchronized (this) {
            if (warned || closed || race == null || race.isWon()) {
                return;
            }
            warned = true;
            text = race.describe();
        }
        settings.warnings().accept(text);
    }

    /** Returns why there is no connection; empty if there is one. */
    synchronized String outage() {
        if (race == null || race.isWon()) {
            return "";
        }
        return lastOutage.isEmpty() ? race.describe() : lastOutage;
    }

    /** Gives up the connections, and the attempts to connect. */
    void disconnect(EtcdException cause) {
        Race last;
        synchronized (this) {
            last = race;
        }
        for (Endpoint endpoint : open) {
            endpoint.suspect(endpoint.generation(), scheduler.nanos());
        }
        if (last != null) {
            last.winner.completeExceptionally(cause);
        }
    }

    void close() {
        Race last;
        synchronized (this) {
            closed = true;
            last = race;
        }
        if (last != null) {
            last.winner.completeExceptionally(EtcdError.CONTEXT_CANCELED.exception());
        }
        for (Endpoint endpoint : open) {
            endpoint.channel.close();
        }
    }

    /** Attempts to connect that overlap. It goes round the endpoints until one has answered or each has failed. */
    private final class Race implements Runnable {
        final CompletableFuture<Endpoint> winner = new CompletableFuture<>();
        private final List<Endpoint> order;
        private final Map<Endpoint, String> problems = new HashMap<>(); // guarded by the endpoints, like those below
        private final Set<Endpoint> connecting = new HashSet<>();
        private int steps;
        private long failedNanos;
        private @Nullable Future<?> timer;

        Race(List<Endpoint> order) {
            this.order = order;
        }

        boolean isCurrent() {
            return !winner.isDone()
                    || (winner.isCompletedExceptionally() && scheduler.nanos() - failedNanos < FAILURE_NANOS);
        }

        /** Tries the next endpoint. */
        @Override
        public void run() {
            Endpoint next;
            synchronized (Endpoints.this) {
                stopTimer();
                if (winner.isDone()) {
                    return;
                }
                if (order.size() > 1) {
                    timer = scheduler.schedule(this, STAGGER_NANOS);
                }
                next = order.get(steps++ % order.size());
                if (!connecting.add(next)) {
                    return;
                }
            }
            var _ = next.channel.connect().whenComplete((connected, failure) -> {
                if (failure == null) {
                    won(next);
                } else {
                    failed(next, FailureText.of(EtcdException.causeOf(failure)));
                }
            });
        }

        private void won(Endpoint endpoint) {
            synchronized (Endpoints.this) {
                stopTimer();
                if (!winner.isDone() && all.contains(endpoint)) {
                    current = all.indexOf(endpoint);
                    connectedNanos = scheduler.nanos();
                    warned = false;
                    lastOutage = "";
                }
            }
            winner.complete(endpoint);
        }

        boolean isWon() {
            return winner.isDone() && !winner.isCompletedExceptionally();
        }

        private void failed(Endpoint endpoint, String problem) {
            String text;
            boolean untried;
            synchronized (Endpoints.this) {
                connecting.remove(endpoint);
                problems.put(endpoint, problem);
                failedNanos = scheduler.nanos();
                untried = steps < order.size();
                text = problems.size() == order.size() ? describe() : null;
                lastOutage = text == null ? lastOutage : text;
            }
            if (text != null) {
                winner.completeExceptionally(new EtcdException(StatusCode.UNAVAILABLE, text));
            } else if (untried) {
                run();
            }
        }

        private void stopTimer() {
            if (timer != null) {
                timer.cancel(false);
            }
        }

        String describe() {
            List<String> parts = new ArrayList<>();
            for (Endpoint endpoint : order) {
                parts.add(endpoint.url + ": " + problems.getOrDefault(endpoint, "no answer"));
            }
            return "cannot connect to " + String.join("; ", parts);
        }
    }
}
