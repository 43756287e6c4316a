/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Delivers changes of keys to watchers.
 *
 * <p>Starting points: {@link dev.quorate.watch.WatchHub}, {@link dev.quorate.watch.HubStream}.
 *
 * <p>A watcher receives exactly the changes of its range from its start revision on: in order, each once, and all
 * changes of a revision together. Pending responses are bounded, and a slow watcher reads the events that it missed
 * from the store. Events are lost only by compaction, or if the previous values of one revision exceed the memory for
 * watches. The watcher is then canceled with a compact revision. One thread at a time delivers changes; streams may be
 * used from any thread. The package starts no thread and reads no clock.
 *
 * <p>Source: etcd v3.7.1, {@code server/storage/mvcc/watchable_store.go}, {@code server/etcdserver/api/v3rpc/watch.go}.
 */
@NullMarked
package dev.quorate.watch;

import org.jspecify.annotations.NullMarked;
