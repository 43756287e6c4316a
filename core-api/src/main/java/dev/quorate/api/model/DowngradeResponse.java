/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/**
 * Response to a {@link DowngradeRequest}.
 *
 * @param version cluster version, such as {@code 3.7}
 */
@API(status = API.Status.STABLE)
public record DowngradeResponse(ResponseHeader header, String version) {}
