/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared.log;

import org.apiguardian.api.API;

/**
 * Settings of a shared log that only tests change.
 *
 * @param snapshotBytes the least growth of the log between two snapshots
 * @param partBytes at most the default, since a snapshot with larger parts counts as corrupt
 */
@API(status = API.Status.INTERNAL)
public record LogOptions(long snapshotBytes, int partBytes) {
    public static final LogOptions DEFAULTS = new LogOptions(4 << 20, 512 << 10);
}
