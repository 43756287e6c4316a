/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/**
 * Current leader of an election.
 *
 * @param kv key of the leader with its published value
 */
@API(status = API.Status.STABLE)
public record LeaderResponse(ResponseHeader header, KeyValue kv) {}
