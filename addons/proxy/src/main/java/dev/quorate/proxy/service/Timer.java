/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.service;

/** Runs short tasks later, one at a time. Discards them after the proxy has stopped. Thread-safe. */
@FunctionalInterface
interface Timer {
    /**
     * Runs a task once.
     *
     * @param task must not block
     * @param delayMillis time until it runs, in milliseconds
     */
    void schedule(Runnable task, long delayMillis);
}
