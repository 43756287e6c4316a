/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/**
 * Hash of the whole storage of a member.
 *
 * @param hash CRC-32C, unsigned
 */
@API(status = API.Status.STABLE)
public record HashResponse(ResponseHeader header, int hash) {}
