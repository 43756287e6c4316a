/* SPDX-License-Identifier: Apache-2.0 */
/** Tests of the v2 API and of discovery against real etcd 3.4 and its clients. */
@NullMarked
package dev.quorate.tests.v2;

import org.jspecify.annotations.NullMarked;
