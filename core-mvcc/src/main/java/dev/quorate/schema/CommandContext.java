/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.schema;

import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.storage.WriteBatch;
import org.apiguardian.api.API;

/**
 * Context in which a command is applied.
 *
 * @param header request id and user of the proposal
 * @param index index of the log entry
 * @param batch receives the changed rows, except those of keys, which the MVCC writer adds itself
 * @param response reservation of the response; dropped if another member has proposed the command
 */
@API(status = API.Status.INTERNAL)
public record CommandContext(CommandHeader header, long index, WriteBatch batch, ResponseMemory response) {}
