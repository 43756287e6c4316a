/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.client;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Auth;
import dev.quorate.api.inbound.Cluster;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.inbound.Maintenance;
import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import dev.quorate.api.problem.Blame;
import dev.quorate.client.RemoteServices;
import dev.quorate.client.RemoteSettings;
import dev.quorate.client.channel.Channel;
import dev.quorate.ctl.io.Deadline;
import dev.quorate.recipe.Scheduler;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Blocking calls to a cluster, with a time limit. A call that fails throws {@link EtcdException}; an interrupt cancels
 * it. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class Client implements AutoCloseable {
    private final RemoteServices remote;
    private final Scheduler scheduler;
    private final @Nullable Supplier<Deadline> deadlines;

    private Client(RemoteServices remote, Scheduler scheduler, @Nullable Supplier<Deadline> deadlines) {
        this.remote = remote;
        this.scheduler = scheduler;
        this.deadlines = deadlines;
    }

    /**
     * Creates a client whose calls have no time limit. Connects only if the settings have a user, to log in.
     *
     * @param warnings receives the reason if no endpoint can be reached
     * @throws IOException if an endpoint is malformed or a certificate cannot be read
     * @throws IllegalArgumentException if there is no endpoint
     */
    public static Client create(ClientSettings settings, Consumer<String> warnings) throws IOException {
        return create(settings, warnings, false);
    }

    /** Creates a client which, with {@code forSnapshot}, accepts a login that permits only a snapshot. */
    public static Client create(ClientSettings settings, Consumer<String> warnings, boolean forSnapshot)
            throws IOException {
        Map<String, Channel> channels = new HashMap<>();
        for (String endpoint : settings.endpoints()) {
            channels.put(endpoint, settings.channels().open(endpoint));
        }
        Scheduler scheduler = Scheduler.create();
        Duration loginLimit = Duration.ofNanos(Math.max(0, settings.dialTimeoutNanos()));
        RemoteServices remote = RemoteServices.create(
                settings.endpoints(),
                endpoint -> Objects.requireNonNull(channels.get(endpoint)),
                new RemoteSettings(
                        loginLimit, settings.credentials(), true, false, Duration.ZERO, warnings, scheduler));
        try {
            if (forSnapshot) {
                await(remote.logInForSnapshot());
            } else {
                await(remote.logIn());
            }
        } catch (EtcdException e) {
            EtcdException explained = explained(e, remote);
            remote.close();
            throw explained;
        }
        return new Client(remote, scheduler, null);
    }

    /** Returns a client with the same connections, and one deadline for all of its calls. */
    public Client within(Deadline deadline) {
        return withinEach(() -> deadline);
    }

    /** Returns a client with the same connections, and a new deadline for each call. */
    public Client withinEach(Supplier<Deadline> next) {
        return new Client(remote, scheduler, next);
    }

    /** Returns the services for a call that starts now. */
    public RemoteServices services() {
        return deadlines == null
                ? remote.withoutTimeLimit()
                : remote.withTimeLimit(Duration.ofNanos(deadlines.get().remainingNanos()));
    }

    /** Returns the timer of the services. */
    public Scheduler scheduler() {
        return scheduler;
    }

    /** Calls the key-value service. */
    public <A> A kv(Function<Kv, CompletableFuture<A>> call) {
        return answer(call.apply(services().kv()));
    }

    /** Reads keys. */
    public RangeResponse range(RangeRequest request) {
        return answer(services().kv().range(request));
    }

    public TxnResponse txn(TxnRequest request) {
        return answer(services().kv().txn(request));
    }

    public <A> A leases(Function<Leases, CompletableFuture<A>> call) {
        return answer(call.apply(services().leases()));
    }

    public <A> A auth(Function<Auth, CompletableFuture<A>> call) {
        return answer(call.apply(services().auth()));
    }

    /** Calls the membership service. */
    public <A> A cluster(Function<Cluster, CompletableFuture<A>> call) {
        return answer(call.apply(services().cluster()));
    }

    /** Calls the maintenance service. */
    public <A> A maintenance(Function<Maintenance, CompletableFuture<A>> call) {
        return answer(call.apply(services().maintenance()));
    }

    /** Opens a snapshot. That needs no leader, so {@code NO_LEADER} means a stuck reload, and is not retried. */
    public SnapshotStream snapshot() {
        return answer(services().failingWithoutLeader().maintenance().snapshot());
    }

    /** Returns the hash of this client's member; see {@link #hashKeys(Kv, Maintenance, long, boolean)}. */
    public Blame.Hash hashKeys(long revision, boolean latest) {
        return maintenance(member -> hashKeys(services().kv(), member, revision, latest));
    }

    /** Asks a member for the hash of its stored keys. With {@code latest}, the revision has just been its last. */
    public static CompletableFuture<Blame.Hash> hashKeys(Kv kv, Maintenance member, long revision, boolean latest) {
        RangeRequest.Builder all = RangeRequest.builder(new KeyRange(KeyRange.FROM_KEY, KeyRange.FROM_KEY));
        RangeRequest count =
                all.revision(revision).countOnly(true).serializable(true).build();
        var hasKeys = kv.range(count).handle((keys, failure) -> failure == null && keys.count() > 0);
        return Blame.Hash.ask(revision, latest, member::hashKv, one -> one.hashRevision() == revision)
                .thenCombine(hasKeys, (one, any) -> new Blame.Hash(revision, one.compactRevision(), one.hash(), any));
    }

    /** Waits for the next chunk of a download. Closes the client at the deadline, which a download does not know. */
    public <A> @Nullable A read(Supplier<@Nullable A> next) {
        if (deadlines == null) {
            return next.get();
        }
        Deadline deadline = deadlines.get();
        Future<?> timer = scheduler.schedule(remote::close, deadline.remainingNanos());
        try {
            return next.get();
        } catch (EtcdException e) {
            throw deadline.hasPassed() ? EtcdError.CONTEXT_DEADLINE_EXCEEDED.exception() : e;
        } finally {
            timer.cancel(false);
        }
    }

    private <A> A answer(Future<A> call) {
        try {
            return await(call);
        } catch (EtcdException e) {
            throw explained(e, remote);
        }
    }

    /**
     * Replaces the end of a time limit with its cause if that is a refused certificate, since more time cannot help.
     */
    private static EtcdException explained(EtcdException failure, RemoteServices remote) {
        String outage = remote.outage();
        return failure.is(EtcdError.CONTEXT_DEADLINE_EXCEEDED) && outage.contains("x509: ")
                ? new EtcdException(StatusCode.UNAVAILABLE, outage)
                : failure;
    }

    /** Waits for the result of a call. If the call is canceled, it fails as {@code CONTEXT_CANCELED}. */
    public static <A> A await(Future<A> call) {
        try {
            return call.get();
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
        } catch (CancellationException e) {
            throw EtcdError.CONTEXT_CANCELED.exception();
        } catch (InterruptedException e) {
            call.cancel(false);
            Thread.currentThread().interrupt();
            throw EtcdError.CONTEXT_CANCELED.exception();
        }
    }

    /** Closes the connections, for all clients that share them. */
    @Override
    public void close() {
        remote.close();
    }
}
