/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/**
 * Hash of the key-value records up to a revision.
 *
 * @param hash CRC-32C, unsigned
 * @param compactRevision compact revision at which the hash was computed; -1 if the store was never compacted
 * @param hashRevision last revision that the hash includes
 */
@API(status = API.Status.STABLE)
public record HashKvResponse(ResponseHeader header, int hash, long compactRevision, long hashRevision) {}
