/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import dev.quorate.api.bytes.Bytes;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Request of a leader to replace its published value.
 *
 * @param leader leadership from {@link CampaignResponse#leader()}; null if the message has none, which the server
 *     refuses
 */
@API(status = API.Status.STABLE)
public record ProclaimRequest(@Nullable Leader leader, Bytes value) {}
