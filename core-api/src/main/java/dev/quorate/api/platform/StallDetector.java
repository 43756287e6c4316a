/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.platform;

import java.util.concurrent.Executor;
import org.apiguardian.api.API;

/**
 * Detects workers that no longer run their tasks, so that the health checks can name them. Thread-safe.
 *
 * @see dev.quorate.api.inbound.Health
 */
@API(status = API.Status.STABLE)
@FunctionalInterface
public interface StallDetector {
    /** Detector that monitors nothing. */
    StallDetector NONE = (name, worker) -> {};

    /**
     * Monitors a worker until the member stops. The detector periodically submits an empty task; the worker counts as
     * stalled while such a task is overdue.
     *
     * @param name name of the worker in health checks, such as {@code event_loop_1}
     * @param worker runs tasks in order on one thread; must not block the caller
     */
    void watch(String name, Executor worker);
}
