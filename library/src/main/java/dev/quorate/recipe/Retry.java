/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Work that runs again after a {@link FullHeap} has interrupted it, on the timer thread of any client. So the work must
 * not block, and must be safe to run twice. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class Retry implements Runnable {
    /** Head of the postponed work. Guarded by the class, like the links, which exist so that it needs no memory. */
    private static @Nullable Retry postponed;

    private final Runnable work;
    private @Nullable Retry next;
    private boolean listed;

    public Retry(Runnable work) {
        this.work = work;
    }

    /** Runs the work now, and postpones it if it lacks memory. */
    @Override
    public void run() {
        try {
            work.run();
        } catch (RuntimeException | Error e) {
            if (!FullHeap.isCauseOf(e)) {
                throw e;
            }
            postpone();
        }
    }

    /** Notes a full heap, and runs the work once the heap has room. Allocates nothing. */
    public void postpone() {
        synchronized (Retry.class) {
            if (!listed) {
                listed = true;
                next = postponed;
                postponed = this;
            }
        }
        FullHeap.count();
    }

    static synchronized boolean anyPostponed() {
        return postponed != null;
    }

    /** Runs the postponed work, until memory is lacking again. */
    static void resume() {
        long errors = FullHeap.errors();
        for (Retry first = take(); first != null; first = errors == FullHeap.errors() ? take() : null) {
            first.run();
        }
    }

    private static synchronized @Nullable Retry take() {
        Retry first = postponed;
        if (first != null) {
            postponed = first.next;
            first.next = null;
            first.listed = false;
        }
        return first;
    }
}
