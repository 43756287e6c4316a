/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client.channel;

import dev.quorate.api.memory.ResponseMemory;
import java.util.Map;
import org.apiguardian.api.API;

/**
 * Options of one call.
 *
 * @param metadata headers, such as the token
 * @param timeoutNanos limit for connecting, sending and receiving, which the server learns too; 0 for none
 * @param memory reservation in which the response of a unary call counts while it arrives, if the channel can measure
 *     that. The channel of the command line instead refuses each response that is larger than the share
 */
@API(status = API.Status.INTERNAL)
public record CallOptions(Map<String, String> metadata, long timeoutNanos, ResponseMemory memory) {}
