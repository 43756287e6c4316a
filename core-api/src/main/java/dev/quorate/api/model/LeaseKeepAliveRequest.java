/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/** Request to renew a lease. */
@API(status = API.Status.STABLE)
public record LeaseKeepAliveRequest(long id) {}
