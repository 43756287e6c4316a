/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import org.apiguardian.api.API;

/** Creates the threads of a node. Simulations run all workers on one thread, in an order of their choice. */
@API(status = API.Status.INTERNAL)
@FunctionalInterface
public interface Workers {
    /** Creates a thread for each worker. */
    Workers THREADS = ThreadWorker::new;

    /** A task that runs each time it is woken. */
    interface Worker {
        /** Starts the worker. Wake-ups requested before the start are not lost. */
        void start();

        /** Makes the task run once more, soon. Thread-safe, cheap, and returns immediately. */
        void wake();

        /**
         * Returns whether the caller runs on this worker.
         *
         * @return true if it does
         */
        boolean isCurrent();

        /** Runs the task once more and stops the worker. Waits for its end, unless the caller runs on this worker. */
        void stop();
    }

    /**
     * Creates a worker.
     *
     * @param name name of the thread
     * @param work the task, which handles all pending work and is never run concurrently
     * @return the worker, not started yet
     */
    Worker make(String name, Runnable work);
}
