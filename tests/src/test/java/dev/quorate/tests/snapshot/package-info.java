/* SPDX-License-Identifier: Apache-2.0 */
/** Tests of snapshots: save, restore, transfer between members, and exchange with real etcd. */
@NullMarked
package dev.quorate.tests.snapshot;

import org.jspecify.annotations.NullMarked;
