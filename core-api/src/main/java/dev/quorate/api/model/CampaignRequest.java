/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import dev.quorate.api.bytes.Bytes;
import org.apiguardian.api.API;

/**
 * Request to become the leader of an election.
 *
 * @param lease lease that bounds the leadership; 0 lets the server grant one
 * @param value value that the leader publishes
 */
@API(status = API.Status.STABLE)
public record CampaignRequest(Bytes name, long lease, Bytes value) {}
