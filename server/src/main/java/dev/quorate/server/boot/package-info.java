/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Starts a member: loads its certificates, chooses and starts its log, and opens its ports.
 *
 * <p>Starting points: {@link dev.quorate.server.config.MemberConfig}, {@link dev.quorate.server.boot.RunningMember}.
 *
 * <p>This package finds adapters by {@link java.util.ServiceLoader} and never refers to their classes. A failed start
 * leaves the stored data unchanged.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdserver/bootstrap.go}, {@code server/embed/etcd.go}.
 */
@NullMarked
package dev.quorate.server.boot;

import org.jspecify.annotations.NullMarked;
