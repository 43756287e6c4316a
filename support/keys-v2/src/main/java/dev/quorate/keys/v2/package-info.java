/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The key space of etcd's v2 API: a tree of files and directories over the flat keys of v3. Clients of both APIs see
 * the same data: the v3 key {@code /a/b} is the file {@code /a/b}.
 *
 * <p>Starting point: {@link dev.quorate.keys.v2.KeySpace}.
 *
 * <p>It uses keys, watches and leases through the delegate of its caller. Each write is one transaction, so there is no
 * state outside the store. Metadata that v3 keys cannot express is stored in keys that start with {@code _v2}:
 *
 * <pre>
 * /a/b      value of the file
 * _v2/a/    the directory /a: its create revision is its index, its value the TTL
 * _v2/a/b   last "set" that replaced the file; such a file gets a new createdIndex
 * _v2       action of the last write, for watchers; "set" of a file needs no entry
 * </pre>
 *
 * <p>Source: etcd v3.4.23, {@code etcdserver/api/v2store}.
 */
@NullMarked
package dev.quorate.keys.v2;

import org.jspecify.annotations.NullMarked;
