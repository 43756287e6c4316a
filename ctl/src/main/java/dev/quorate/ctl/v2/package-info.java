/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The key commands of {@code ETCDCTL_API=2 etcdctl}, with the flags, output and exit codes of etcdctl 3.4.
 *
 * <p>Starting point: {@link dev.quorate.ctl.v2.V2Program}. Without that variable, no class of this package is loaded.
 */
@NullMarked
package dev.quorate.ctl.v2;

import org.jspecify.annotations.NullMarked;
