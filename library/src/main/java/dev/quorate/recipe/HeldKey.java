/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.PutRequest;
import java.util.concurrent.CompletableFuture;
import org.apiguardian.api.API;

/** The claim to a key behind a hold, with a lease of its own or that of a set of shards. Thread-safe. */
@API(status = API.Status.INTERNAL)
public interface HeldKey {
    /** Returns the key of a claim that has been acquired. Its create revision is the fencing token. */
    KeyValue key();

    /** Returns a comparison that is true as long as the key entitles to hold. */
    Compare guard();

    /** Returns the put that gives the key of an acquired claim another value. It needs the {@link #guard}. */
    PutRequest put(Bytes value);

    /** Returns whether the claim holds. It reads the clock, so it is right after a pause of the JVM too. */
    boolean isHeld();

    /** Returns whether the claim has ended with a loss. */
    boolean wasLost();

    /**
     * Completes when the claim ends in another way than by a timely {@link #release}. If the release finds the key
     * deleted, that is before {@link #revoked}.
     */
    CompletableFuture<Void> lost();

    /** Completes when the claim has ended and its key is gone. Fails if the revocation is refused or abandoned. */
    CompletableFuture<Void> revoked();

    /** Loses the claim, because a request has shown that its {@link #guard} is false or its lease is gone. */
    void deleted();

    /** Sets the time from now after which an acquired claim is lost. */
    void expireAfter(long nanos);

    /**
     * Gives up the key or the place in the queue. The claim is no longer held when the revocation is sent.
     *
     * @return false if the claim had been lost
     */
    boolean release();
}
