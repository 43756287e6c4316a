/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/**
 * Request for the hash of the key-value records of a member.
 *
 * @param revision last revision to include; 0 for the current one
 */
@API(status = API.Status.STABLE)
public record HashKvRequest(long revision) {}
