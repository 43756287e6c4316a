/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.service;

import java.util.ArrayDeque;
import java.util.Queue;

/** Timer that runs a task only when the test triggers it. */
final class FakeTimer implements Timer {
    private final Queue<Runnable> tasks = new ArrayDeque<>();

    @Override
    public void schedule(Runnable task, long delayMillis) {
        tasks.add(task);
    }

    void runNext() {
        tasks.remove().run();
    }
}
