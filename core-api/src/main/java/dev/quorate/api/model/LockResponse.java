/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import dev.quorate.api.bytes.Bytes;
import org.apiguardian.api.API;

/**
 * Response to an acquired lock.
 *
 * @param key ownership key; exists as long as the lock is held and is needed to release it
 */
@API(status = API.Status.STABLE)
public record LockResponse(ResponseHeader header, Bytes key) {}
