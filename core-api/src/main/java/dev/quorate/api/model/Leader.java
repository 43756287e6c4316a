/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import dev.quorate.api.bytes.Bytes;
import org.apiguardian.api.API;

/**
 * Leadership in an election.
 *
 * @param key key that represents the leadership
 * @param revision create revision of the key
 */
@API(status = API.Status.STABLE)
public record Leader(Bytes name, Bytes key, long revision, long lease) {}
