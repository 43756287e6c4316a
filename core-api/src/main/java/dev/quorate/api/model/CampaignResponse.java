/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/**
 * Response to a won election.
 *
 * @param leader leadership, required by the requests of a leader
 */
@API(status = API.Status.STABLE)
public record CampaignResponse(ResponseHeader header, Leader leader) {}
