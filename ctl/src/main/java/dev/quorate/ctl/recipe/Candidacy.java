/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.recipe;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Elections;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.Leader;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ResignResponse;
import dev.quorate.api.platform.FaultHandler;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.print.Display;
import dev.quorate.ctl.print.KvReports;
import dev.quorate.recipe.LeaseKeeper;
import dev.quorate.recipe.Recipes;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * The key of this process in the queue of a lock or an election, with its lease. A lock is an election without a value:
 * both have the same keys.
 */
final class Candidacy {
    /** Time that a resignation still gets once the lease is lost, after which the key goes by itself. */
    private static final long GRACE_SECONDS = 2;

    private final Elections elections;
    private final LeaseKeeper lease;
    private final Leader leader;
    private final RangeResponse key;
    private final CompletableFuture<Boolean> expired;

    private Candidacy(
            Elections elections,
            LeaseKeeper lease,
            Leader leader,
            RangeResponse key,
            CompletableFuture<Boolean> expired) {
        this.elections = elections;
        this.lease = lease;
        this.leader = leader;
        this.key = key;
        this.expired = expired;
    }

    /** Returns elections that work on keys, as those of etcdctl, so that a wait can move to another member. */
    static Elections elections(Client client, FaultHandler faults) {
        Services services = client.services();
        return Recipes.of(services.kv(), services.watches(), services.leases(), faults)
                .elections();
    }

    /** Returns whether a failure of {@link #elections} has an error as its cause. They keep only its text. */
    static boolean is(EtcdException failure, EtcdError error) {
        return error.text().equals(failure.getMessage());
    }

    /** Creates the key, and waits until all older ones are deleted, the lease is lost or a signal arrives. */
    static Candidacy win(Client client, Console console, Bytes name, Bytes value, long ttlSeconds) {
        LeaseKeeper lease = client.leases(leases -> LeaseKeeper.grant(leases, ttlSeconds, client.scheduler()));
        console.resources().add(lease::close);
        CompletableFuture<Boolean> expired = new CompletableFuture<>();
        CompletableFuture<Void> signal = new CompletableFuture<>();
        lease.lost().thenRun(() -> expired.complete(true));
        console.user().onEnd(() -> {
            signal.complete(null);
            expired.complete(false);
        });
        Elections elections = elections(client, expired::completeExceptionally);
        while (true) {
            try {
                Leader leader = awaitUnless(expired, elections.campaign(name, lease.id(), value))
                        .leader();
                RangeResponse key = awaitUnless(expired, client.services().kv().range(RangeRequest.of(leader.key())));
                if (key.kvs().isEmpty() || !lease.isHeld()) { // a key can outlast the renewals of its lease
                    throw sessionExpired();
                } else if (signal.isDone()) {
                    throw EtcdError.CONTEXT_CANCELED.exception();
                }
                return new Candidacy(elections, lease, leader, key, expired);
            } catch (EtcdException e) {
                if (!lease.isHeld() && !signal.isDone()) {
                    throw sessionExpired();
                } else if (!is(e, EtcdError.COMPACTED)) { // otherwise the next campaign finds the key in its place
                    revoke(client, lease);
                    throw e;
                }
            }
        }
    }

    private static <A> A awaitUnless(CompletableFuture<?> end, CompletableFuture<A> call) {
        var unused = end.thenRun(() -> call.cancel(false));
        return Client.await(call);
    }

    private static ExitException sessionExpired() {
        return new ExitException(ExitException.FAILED, EtcdError.MUTEX_SESSION_EXPIRED.text());
    }

    /** Removes the key, also if its creation is still in flight. Waits at most until the lease is lost anyway. */
    private static void revoke(Client client, LeaseKeeper lease) {
        CompletableFuture<?> revoked = client.services().leases().revoke(lease.id());
        lease.lost().thenRun(() -> revoked.cancel(false));
        revoked.handle((response, failure) -> true).join(); // an interrupt must not leave the key behind
    }

    /** Returns the key as it was read after the wait. */
    RangeResponse key() {
        return key;
    }

    /** Prints the key, and keeps it until a signal. Fails with a text if the lease is lost before. */
    void hold(Display display, String expiry) {
        display.show(KvReports.of(key));
        boolean lost;
        try {
            lost = Client.await(expired);
        } catch (EtcdException e) {
            resign();
            throw new ExitException(ExitException.FAILED, "interrupted");
        }
        if (lost) {
            throw new ExitException(ExitException.FAILED, expiry);
        }
        resign();
    }

    /** Deletes the key, unless it belongs to a later owner. Ctrl-C in the shell before the call does not cancel it. */
    void resign() {
        boolean interrupted = Thread.interrupted();
        try {
            CompletableFuture<ResignResponse> resigned = elections.resign(leader);
            lease.lost()
                    .thenRunAsync(
                            () -> resigned.completeExceptionally(EtcdError.CONTEXT_DEADLINE_EXCEEDED.exception()),
                            CompletableFuture.delayedExecutor(GRACE_SECONDS, TimeUnit.SECONDS));
            Client.await(resigned);
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
