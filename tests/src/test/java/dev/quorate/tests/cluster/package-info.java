/* SPDX-License-Identifier: Apache-2.0 */
/** Tests of clusters: failover, membership changes, and members of Quorate and real etcd together. */
@NullMarked
package dev.quorate.tests.cluster;

import org.jspecify.annotations.NullMarked;
