/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate.live;

import dev.quorate.migrate.MigrationReport.Omitted;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Result of a live copy, or of its dry run.
 *
 * @param index index of the last listing of the source
 * @param keys number of keys of that listing that belong to the copy
 * @param stored number of times that this run has stored a key, or would do so
 * @param deleted number of keys of the copy that this run has deleted, or would delete
 * @param omitted empty directories, and files that were dropped because of a TTL. Hidden nodes are unknown
 * @param replaced copied keys with U+FFFD in path or value, which the v2 API sends in place of bytes that are not UTF-8
 */
@API(status = API.Status.STABLE)
public record LiveReport(
        long index, long keys, long stored, long deleted, List<Omitted> omitted, List<String> replaced) {
    /** Copies the lists. */
    public LiveReport {
        omitted = List.copyOf(omitted);
        replaced = List.copyOf(replaced);
    }
}
