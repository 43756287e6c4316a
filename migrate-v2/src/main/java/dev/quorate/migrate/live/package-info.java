/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Copy of a running server with the v2 API.
 *
 * <p>Starting points: {@link dev.quorate.migrate.live.LiveCopy}, and its port
 * {@link dev.quorate.migrate.live.LiveTarget}.
 *
 * <p>The source is only read. The target stores each change together with the job and the index of the source. A copy
 * that continues compares keys and values, so a lost event does no harm.
 *
 * <p>Source: etcd v3.4.45, {@code etcdserver/api/v2http}.
 */
@NullMarked
package dev.quorate.migrate.live;

import org.jspecify.annotations.NullMarked;
