/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import dev.quorate.api.bytes.Bytes;
import org.apiguardian.api.API;

/**
 * Request to release a lock.
 *
 * @param key ownership key from {@link LockResponse#key()}
 */
@API(status = API.Status.STABLE)
public record UnlockRequest(Bytes key) {}
