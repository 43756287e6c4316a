/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup.segment;

import org.apiguardian.api.API;

/**
 * A state that a leader has observed.
 *
 * @param index of the last applied entry
 * @param revision of the keys after that entry
 * @param millis a time at which that entry was the last applied one, or else the last that was proposed
 */
@API(status = API.Status.INTERNAL)
public record LogMark(long index, long revision, long millis) {}
