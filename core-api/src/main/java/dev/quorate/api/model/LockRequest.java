/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import dev.quorate.api.bytes.Bytes;
import org.apiguardian.api.API;

/**
 * Request to acquire a lock.
 *
 * @param lease lease that bounds the ownership; 0 lets the server grant one
 */
@API(status = API.Status.STABLE)
public record LockRequest(Bytes name, long lease) {}
