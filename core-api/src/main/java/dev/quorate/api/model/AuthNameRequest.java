/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/**
 * Request that only names a user or a role.
 *
 * @param name name of the user or role
 */
@API(status = API.Status.STABLE)
public record AuthNameRequest(String name) {}
