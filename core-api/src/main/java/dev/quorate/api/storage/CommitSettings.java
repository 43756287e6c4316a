/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.storage;

import org.apiguardian.api.API;

/**
 * Schedule on which an engine writes its changes to disk without a call of {@link StorageEngine#flush}. A shorter time
 * costs more disk writes, a longer one means more log entries to replay after a crash.
 *
 * @param intervalMillis longest time between a change and its commit, at least 1
 * @param changesMax number of changes after which the engine commits earlier, at least 1
 * @param sync whether commits wait until the disk has stored them; if false, a crash of the machine can damage the
 *     store
 */
@API(status = API.Status.STABLE)
public record CommitSettings(int intervalMillis, int changesMax, boolean sync) {
    /** Defaults of etcd. */
    public static final CommitSettings DEFAULTS = new CommitSettings(100, 10_000, true);

    /**
     * Creates settings whose commits wait for the disk.
     *
     * @param intervalMillis longest time between a change and its commit, at least 1
     * @param changesMax number of changes after which the engine commits earlier, at least 1
     */
    public CommitSettings(int intervalMillis, int changesMax) {
        this(intervalMillis, changesMax, true);
    }

    /**
     * Checks the bounds.
     *
     * @throws IllegalArgumentException if a value is less than 1
     */
    public CommitSettings {
        if (intervalMillis < 1 || changesMax < 1) {
            throw new IllegalArgumentException(
                    "commits every " + intervalMillis + " ms and every " + changesMax + " changes are not possible");
        }
    }

    /**
     * Returns a copy with another value of {@link #sync}.
     *
     * @param value whether commits wait until the disk has stored them
     */
    public CommitSettings withSync(boolean value) {
        return new CommitSettings(intervalMillis, changesMax, value);
    }
}
