/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Delegate;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.memory.WatchMemory;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.RangeResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apiguardian.api.API;

/** Reports the changes of a node. Thread-safe; the caller requests one event at a time. */
@API(status = API.Status.INTERNAL)
public final class NodeWatch implements AutoCloseable {
    private final ChangeSearch search;
    private final EventReader reader;
    private final long index;

    private NodeWatch(ChangeSearch search, EventReader reader, long index) {
        this.search = search;
        this.reader = reader;
        this.index = index;
    }

    /**
     * Nodes that a watch reports.
     *
     * @param path the watched node
     * @param recursive whether to report the nodes below it
     * @param withFile whether to report a file with the path itself, which needs a permission of its own
     */
    record Scope(NodePath path, boolean recursive, boolean withFile) {
        /** Returns whether a change is reported. The deletion of a directory counts as a change of all nodes in it. */
        boolean includes(Action action, NodePath changed, boolean directory) {
            return changed.equals(path)
                    || (recursive && changed.isBelow(path) && !changed.isHiddenFrom(path))
                    || (action.isDeletion() && directory && path.isBelow(changed));
        }

        /** Returns whether a key is the marker of a directory above the node. */
        boolean isAbove(Bytes key) {
            return key.length() < path.marker().length() && path.marker().startsWith(key);
        }

        /** As in etcd, only the history reports the deletion of a directory above a node that does not exist. */
        private List<KeyRange> ranges(boolean withHistory) {
            List<NodePath> above = withHistory ? path.ancestors() : List.of();
            return Txns.concat(
                    ownRanges(),
                    above.stream().map(each -> KeyRange.single(each.marker())).toList());
        }

        private List<KeyRange> ownRanges() {
            KeyRange file = KeyRange.single(path.file());
            return Txns.concat(
                    withFile ? List.of(file) : List.of(),
                    recursive ? List.of(path.filesBelow(), path.metadata()) : List.of(KeyRange.single(path.marker())));
        }
    }

    static CompletableFuture<NodeWatch> open(
            Delegate store, NodeLeases leases, WatchMemory watchMemory, Scope scope, long fromIndex) {
        Kv kv = store.kv();
        return kv.range(Place.revisionOnly()).thenCompose(now -> {
            long revision = now.header().revision();
            long from = fromIndex == 0 ? revision + 1 : fromIndex;
            ChangeSearch search = new ChangeSearch(store.watches(), watchMemory, scope.ranges(from <= revision), from);
            NodeWatch watch = new NodeWatch(search, new EventReader(store, leases, scope), revision);
            if (from > revision) {
                return CompletableFuture.completedFuture(watch);
            }
            // The first revision that a jump has skipped cannot be read, but a watch may start there.
            return readAt(kv, from)
                    .exceptionallyCompose(failure -> isCompacted(failure) && from > 1
                            ? readAt(kv, from - 1)
                            : CompletableFuture.failedFuture(failure))
                    .thenApply(retained -> watch)
                    .exceptionallyCompose(failure -> isCompacted(failure)
                            ? search.next().thenApply(never -> watch) // fails, and names the first retained revision
                            : CompletableFuture.failedFuture(failure));
        });
    }

    private static CompletableFuture<RangeResponse> readAt(Kv kv, long revision) {
        return kv.range(Place.revisionOnly().toBuilder().revision(revision).build());
    }

    static boolean isCompacted(Throwable failure) {
        return EtcdException.causeOf(failure) instanceof EtcdException known && known.is(EtcdError.COMPACTED);
    }

    /** Returns the revision of the store at which the watch was opened. */
    public long index() {
        return index;
    }

    /**
     * Returns the next event.
     *
     * @return the event. Fails with {@code HISTORY_CLEARED} if it is compacted. Never completes after {@link #close}
     */
    public CompletableFuture<KeyEvent> next() {
        CompletableFuture<KeyEvent> result = new CompletableFuture<>();
        find(result);
        return result;
    }

    /** Skips changes that are not reported. Neither memory nor stack grow with their number. */
    private void find(CompletableFuture<KeyEvent> result) {
        while (!result.isDone()) {
            CompletableFuture<?> step = search.next()
                    .thenCompose(changes -> reader.read(changes, changes.revision() <= index))
                    .handle((event, failure) -> failure != null
                            ? result.completeExceptionally(failure)
                            : event.isPresent() && result.complete(event.get()));
            if (!step.isDone()) {
                step.thenRun(() -> find(result));
                return;
            }
        }
    }

    @Override
    public void close() {
        search.close();
    }
}
