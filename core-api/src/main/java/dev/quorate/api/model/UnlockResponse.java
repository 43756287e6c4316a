/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/** Response to a released lock. */
@API(status = API.Status.STABLE)
public record UnlockResponse(ResponseHeader header) {}
