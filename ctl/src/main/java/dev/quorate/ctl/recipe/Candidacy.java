/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.recipe;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.print.Display;
import dev.quorate.ctl.print.KvReports;
import dev.quorate.recipe.Claim;
import dev.quorate.recipe.Claims;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/**
 * A {@link Claim} of this process on a lock or an election, which a signal ends. A lock is an election without a value:
 * both have the same keys.
 */
final class Candidacy {
    /** Time that the revocation of a lost lease gets, after which the key goes by itself. */
    private static final long GRACE_SECONDS = 2;

    private final Claim claim;
    private final long ttlSeconds;
    private final CompletableFuture<Void> signal = new CompletableFuture<>();

    private Candidacy(Claim claim, long ttlSeconds) {
        this.claim = claim;
        this.ttlSeconds = ttlSeconds;
    }

    /** Creates the key, and waits until all older ones are deleted, the claim is lost or a signal arrives. */
    static Candidacy win(Client client, Console console, Bytes name, Bytes value, long ttlSeconds) {
        Claims claims = new Claims(client.scheduler(), ttlSeconds);
        console.resources().add(() -> {
            var _ = claims.close();
            claims.abandon();
        });
        Candidacy candidacy = new Candidacy(claims.enqueue(client.services(), name, value), ttlSeconds);
        console.user().onEnd(() -> candidacy.signal.complete(null));
        candidacy.awaitTurn();
        return candidacy;
    }

    private void awaitTurn() {
        try {
            Client.await(CompletableFuture.anyOf(claim.acquired(), signal));
            if (signal.isDone()) {
                throw EtcdError.CONTEXT_CANCELED.exception();
            }
        } catch (EtcdException e) {
            leave();
            throw Claim.isExpiry(e)
                    ? new ExitException(ExitException.FAILED, EtcdError.MUTEX_SESSION_EXPIRED.text())
                    : e;
        }
    }

    /** Returns the key as it was read after the wait. */
    RangeResponse key() {
        return claim.acquired().join();
    }

    /** Completes when the claim is lost. */
    CompletableFuture<?> lost() {
        return claim.lost();
    }

    /** Prints the key, and keeps it until a signal. Fails with a text if the claim is lost before. */
    void hold(Display display, String expiry) {
        display.show(KvReports.of(key()));
        try {
            Client.await(CompletableFuture.anyOf(claim.lost(), signal));
        } catch (EtcdException e) {
            resign();
            throw new ExitException(ExitException.FAILED, "interrupted");
        }
        if (!signal.isDone()) {
            leave();
            throw new ExitException(ExitException.FAILED, expiry);
        }
        resign();
    }

    /** Deletes the key. Ctrl-C in the shell does not cancel that, because it would leave the key behind. */
    void resign() {
        try {
            release().join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof EtcdException refusal
                    ? refusal
                    : EtcdError.CONTEXT_DEADLINE_EXCEEDED.exception();
        }
    }

    /** Tries to delete the key before the command fails. One that was overwritten would never expire. */
    void leave() {
        release().exceptionally(failure -> null).join();
    }

    private CompletableFuture<Void> release() {
        long seconds = claim.release() ? Math.max(ttlSeconds, GRACE_SECONDS) : GRACE_SECONDS;
        return claim.revoked().orTimeout(seconds, TimeUnit.SECONDS);
    }
}
