/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/**
 * State of a cluster downgrade.
 *
 * @param enabled whether a downgrade is in progress
 * @param targetVersion target version; empty if no downgrade is in progress
 */
@API(status = API.Status.STABLE)
public record DowngradeInfo(boolean enabled, String targetVersion) {}
