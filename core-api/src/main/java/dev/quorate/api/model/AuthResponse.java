/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/** Response to a change of users, roles or permissions. */
@API(status = API.Status.STABLE)
public record AuthResponse(ResponseHeader header) {}
