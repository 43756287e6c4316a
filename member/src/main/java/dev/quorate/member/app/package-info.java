/* SPDX-License-Identifier: Apache-2.0 */
/**
 * A running member: connects state, replication and services, and schedules their periodic tasks.
 *
 * <p>Starting point: {@link dev.quorate.member.app.Member}. Its parts are in {@code service}, {@code access},
 * {@code apply}, {@code replication} and {@code runtime}; each of these packages uses only those after it. None depends
 * on an adapter, a transport or a protobuf class.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdserver/server.go}.
 */
@NullMarked
package dev.quorate.member.app;

import org.jspecify.annotations.NullMarked;
