/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/**
 * Request to compact the history of the store.
 *
 * @param revision oldest revision that can be read after the compaction
 * @param physical whether to respond only after the compacted records were deleted from storage
 */
@API(status = API.Status.STABLE)
public record CompactionRequest(long revision, boolean physical) {}
