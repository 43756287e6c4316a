/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup.segment;

import dev.quorate.raft.spi.LogReader;
import java.util.Optional;
import org.apiguardian.api.API;

/** The log of a running member. Thread-safe. */
@API(status = API.Status.INTERNAL)
public interface LogSource {
    /** The reader of a log that is not on disk. */
    LogReader NO_ENTRIES = new LogReader() {
        @Override
        public Optional<Slice> read(long first, long committed, long bytesMax) {
            return Optional.empty();
        }

        @Override
        public long term(long index) {
            return -1;
        }

        @Override
        public long bytesFrom(long index) {
            return Long.MAX_VALUE;
        }
    };

    LogReader reader();

    /** Returns the last applied entry, with a time that is read after it. Does not block. */
    LogMark mark();
}
