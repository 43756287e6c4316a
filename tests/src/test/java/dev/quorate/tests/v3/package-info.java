/* SPDX-License-Identifier: Apache-2.0 */
/** Tests of the v3 API of one member, mostly by comparison with real etcd. */
@NullMarked
package dev.quorate.tests.v3;

import org.jspecify.annotations.NullMarked;
