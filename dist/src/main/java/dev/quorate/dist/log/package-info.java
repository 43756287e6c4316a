/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The log of the process, in the formats of etcd.
 *
 * <p>Starting points: {@link dev.quorate.dist.log.Logging}.
 */
@NullMarked
package dev.quorate.dist.log;

import org.jspecify.annotations.NullMarked;
