/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import java.util.concurrent.CompletionStage;
import org.apiguardian.api.API;

/** Work that a client does in the background until it is closed, such as a watch or a registration. Thread-safe. */
@API(status = API.Status.STABLE)
public interface Subscription extends AutoCloseable {
    /**
     * Returns the end of this subscription. Callbacks run on the executor of the client.
     *
     * <p>Each callback and each {@code toCompletableFuture()} keeps some memory until the subscription ends. To poll,
     * convert the stage once and keep the future.
     *
     * @return completes when the subscription or its client is closed; fails with the cause of any other end, which is
     *     also logged
     */
    CompletionStage<Void> ended();

    /**
     * Ends the subscription. Its own listener may call this. Further calls do nothing.
     *
     * <p>The listener can still be running when this returns.
     */
    @Override
    void close();
}
