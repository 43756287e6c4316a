/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Status pages for supervisors and dashboards: health, version, metrics and variables of the process.
 *
 * <p>Starting point: {@link dev.quorate.transport.http.status.StatusRoutes}. Probes need no permissions.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdserver/api/etcdhttp}.
 */
@NullMarked
package dev.quorate.transport.http.status;

import org.jspecify.annotations.NullMarked;
