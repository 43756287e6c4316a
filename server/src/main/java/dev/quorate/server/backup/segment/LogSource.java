/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.backup.segment;

import dev.quorate.raft.spi.LogReader;
import org.apiguardian.api.API;

/** The log of a running member. Thread-safe. */
@API(status = API.Status.INTERNAL)
public interface LogSource {
    LogReader reader();

    /** Returns the last applied entry, with a time that is read after it. Does not block. */
    LogMark mark();
}
