/* SPDX-License-Identifier: Apache-2.0 */
/** Shared parts of the tests: servers, clusters, clients, real etcd, and waiting for a condition. */
@NullMarked
package dev.quorate.tests.harness;

import org.jspecify.annotations.NullMarked;
