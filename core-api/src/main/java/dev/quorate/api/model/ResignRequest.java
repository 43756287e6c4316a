/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Request of a leader to give up its leadership.
 *
 * @param leader leadership from {@link CampaignResponse#leader()}; null if the message has none, which the server
 *     refuses
 */
@API(status = API.Status.STABLE)
public record ResignRequest(@Nullable Leader leader) {}
