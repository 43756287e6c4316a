/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.simulation;

import dev.quorate.raft.node.Workers;

/** A thread that runs when the simulation decides. */
public final class SimulatedWorker implements Workers.Worker {
    private final String name;
    private final Runnable work;
    private boolean started;
    private boolean woken;
    private boolean running;
    private boolean stopped;

    /**
     * Creates a thread that is not started yet.
     *
     * @param name name of the thread
     * @param work the task of the thread
     */
    public SimulatedWorker(String name, Runnable work) {
        this.name = name;
        this.work = work;
    }

    /**
     * Returns the name of the thread.
     *
     * @return the name
     */
    public String name() {
        return name;
    }

    @Override
    public void start() {
        started = true;
    }

    @Override
    public void wake() {
        woken = true;
    }

    /**
     * Returns whether the thread has pending work.
     *
     * @return true if it may have
     */
    public boolean isReady() {
        return started && woken && !running && !stopped;
    }

    /** Runs the task once. */
    public void run() {
        woken = false;
        running = true;
        try {
            work.run();
        } finally {
            running = false;
        }
    }

    @Override
    public boolean isCurrent() {
        return running;
    }

    @Override
    public void stop() {
        if (!stopped && !running) {
            run();
            while (woken) {
                run();
            }
        }
        stopped = true;
    }
}
