/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

final class Conditions {
    private Conditions() {}

    /** Polls until the condition holds, or until the time limit of the test interrupts it. */
    static void await(BooleanSupplier condition) throws InterruptedException {
        while (!condition.getAsBoolean()) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
            if (Thread.interrupted()) {
                throw new InterruptedException("the condition did not come true");
            }
        }
    }
}
