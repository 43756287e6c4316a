/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import dev.quorate.api.bytes.Bytes;
import org.apiguardian.api.API;

/**
 * Chunk of a snapshot. The concatenated chunks are a file that etcd's tools can restore: a bbolt database followed by
 * its SHA-256 hash, which is the last chunk.
 *
 * @param remainingBytes size of the database that follows this chunk, without the hash
 * @param blob content of the chunk
 * @param version version of the storage schema, such as {@code 3.7.0}; empty if the store has none yet
 */
@API(status = API.Status.STABLE)
public record SnapshotResponse(long remainingBytes, Bytes blob, String version) {}
