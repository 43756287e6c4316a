/* SPDX-License-Identifier: Apache-2.0 */
/** A store's random tour through the storage engines, etcd, PostgreSQL and clusters, with real processes. */
@NullMarked
package dev.quorate.tests.tour;

import org.jspecify.annotations.NullMarked;
