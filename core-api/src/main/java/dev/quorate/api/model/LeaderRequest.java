/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import dev.quorate.api.bytes.Bytes;
import org.apiguardian.api.API;

/** Request for the current leader of an election, or for all leaders from now on. */
@API(status = API.Status.STABLE)
public record LeaderRequest(Bytes name) {}
