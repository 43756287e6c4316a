/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The services for keys, watches, leases, users, members, maintenance and health, their periodic tasks, and the calls
 * from other members.
 *
 * <p>Starting point: {@link dev.quorate.member.service.ServiceSet}. A write passes {@code KvService}, {@code Proposals}
 * and {@code Applier}, in this order.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdserver}.
 */
@NullMarked
package dev.quorate.member.service;

import org.jspecify.annotations.NullMarked;
