/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.recipe.StandingClaim;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;

/** A key that exists while its client lives. */
final class RegisteredKey implements Subscription {
    private final Tenure tenure;
    private final CompletableFuture<Void> over = new CompletableFuture<>();
    private final CompletionStage<Void> ended;

    private RegisteredKey(Tenure tenure, StandingClaim claim) {
        this.tenure = tenure;
        ended = tenure.forUser(over);
        tenure.endWith(claim, over);
    }

    /** Returns when the key is written. After a failure, a key that may have been written is deleted. */
    static Subscription start(Context context, Bytes key, Bytes value) {
        if (Thread.currentThread().isInterrupted()) {
            throw Context.interrupted(new InterruptedException(), false);
        }
        Tenure tenure = new Tenure(context);
        tenure.begin();
        StandingClaim claim = tenure.claims.register(context.services(), key, value);
        try {
            context.await(claim.entered(), context.client().limitNanos);
            return new RegisteredKey(tenure, claim);
        } catch (InterruptedException e) {
            tenure.end(0);
            throw Context.interrupted(e, true);
        } catch (TimeoutException e) {
            tenure.end(0);
            throw Context.failure(EtcdError.CONTEXT_DEADLINE_EXCEEDED.exception(), true);
        } catch (QuorateException e) {
            tenure.end(0);
            context.requireOpen();
            throw e;
        }
    }

    @Override
    public CompletionStage<Void> ended() {
        return ended;
    }

    @Override
    public void close() {
        if (!over.isDone()) {
            tenure.end();
        }
    }
}
