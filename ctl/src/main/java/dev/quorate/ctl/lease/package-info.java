/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The subcommands of {@code lease}.
 *
 * <p>Starting point: {@link dev.quorate.ctl.lease.LeaseCommands}.
 *
 * <p>Source: etcd v3.7.1, {@code etcdctl/ctlv3/command/lease_command.go}.
 */
@NullMarked
package dev.quorate.ctl.lease;

import org.jspecify.annotations.NullMarked;
