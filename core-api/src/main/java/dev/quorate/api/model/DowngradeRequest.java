/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/**
 * Request to validate, start or cancel a downgrade of the cluster.
 *
 * @param action requested action
 * @param version target version, such as {@code 3.6}; ignored by {@link DowngradeAction#CANCEL}
 */
@API(status = API.Status.STABLE)
public record DowngradeRequest(DowngradeAction action, String version) {}
