/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Migration of data from etcd's v2 API to the v3 API.
 *
 * <p>Starting points: {@link dev.quorate.migrate.Migration} for the data directory of a stopped member, package
 * {@code live} for a running server.
 *
 * <p>Without keys of the v3 API, the default result has the same keys, revisions and hash as that of {@code etcdctl
 * migrate}. The data that is read never changes.
 *
 * <p>Source: etcd v3.4.45, {@code etcdctl/ctlv3/command/migrate_command.go}.
 */
@NullMarked
package dev.quorate.migrate;

import org.jspecify.annotations.NullMarked;
