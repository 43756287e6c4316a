/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.recipe;

import dev.quorate.ctl.io.ExitException;
import java.util.concurrent.CountDownLatch;

/** Event that ends {@code lock} or {@code elect}: a signal, or the expiry of the lease. */
final class Ending {
    private final CountDownLatch ended = new CountDownLatch(1);
    private volatile boolean expired;

    void interrupt() {
        ended.countDown();
    }

    void expire() {
        expired = true;
        ended.countDown();
    }

    /** Waits for the end. Returns whether the lease has expired. */
    boolean await() {
        try {
            ended.await();
            return expired;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ExitException(ExitException.FAILED, "interrupted");
        }
    }
}
