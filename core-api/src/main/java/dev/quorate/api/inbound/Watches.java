/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.inbound;

import org.apiguardian.api.API;

/** Watches for changes of keys. Thread-safe. */
@API(status = API.Status.STABLE)
public interface Watches {
    /**
     * Opens a stream, which can have any number of watchers.
     *
     * @param onAvailable called when {@link WatchStream#poll} has a response again after it had returned null; spurious
     *     calls are possible. For a transport, it runs on a thread of the member and must not block
     * @return the stream; the caller must close it
     */
    WatchStream open(Runnable onAvailable);
}
