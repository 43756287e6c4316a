/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.LosslessUtf8;
import dev.quorate.api.inbound.Delegate;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Converts the changes of a revision to the event of the v2 API. The {@link JournalEntry} of the revision names the
 * action. Without one, a v3 client has written, a lease has expired, or the action was {@link Action#SET}.
 *
 * <p>A v3 transaction can change several files. In v2 each event has an index of its own, so only the first file is
 * reported.
 */
final class EventReader {
    private final Delegate store;
    private final NodeLeases leases;
    private final NodeWatch.Scope scope;

    EventReader(Delegate store, NodeLeases leases, NodeWatch.Scope scope) {
        this.store = store;
        this.leases = leases;
        this.scope = scope;
    }

    /**
     * Returns the event, or nothing if the watch does not report it.
     *
     * @param past whether the changes precede the opening of the watch
     */
    CompletableFuture<Optional<KeyEvent>> read(ChangeSearch.Changes changes, boolean past) {
        List<Event> own = changes.events().stream()
                .filter(event -> !scope.isAbove(event.kv().key()))
                .toList();
        if (!own.isEmpty()) {
            return read(new ChangeSearch.Changes(changes.revision(), own));
        }
        return past ? deletionAbove(changes) : nothing();
    }

    /**
     * Returns the deletion of a directory above a missing node. An expiry takes several revisions. The one that deletes
     * the marker of the directory is reported, unless the node still exists and reports its own.
     */
    private CompletableFuture<Optional<KeyEvent>> deletionAbove(ChangeSearch.Changes changes) {
        List<Bytes> deleted = changes.events().stream()
                .filter(event -> event.type() == EventType.DELETE)
                .map(event -> event.kv().key())
                .toList();
        if (deleted.isEmpty()) {
            return nothing();
        }
        long revision = changes.revision();
        return read(at(scope.path().file(), revision), at(scope.path().marker(), revision))
                .thenCompose(node -> node.get(0) == null && node.get(1) == null ? read(changes) : nothing())
                .thenApply(found -> found.filter(
                        event -> deleted.contains(new NodePath(event.node().key()).marker())));
    }

    private CompletableFuture<Optional<KeyEvent>> read(ChangeSearch.Changes changes) {
        long revision = changes.revision();
        return read(at(NodePath.JOURNAL, revision)).thenCompose(read -> {
            KeyValue last = read.get(0);
            return last != null && last.modRevision() == revision
                    ? JournalEntry.parse(LosslessUtf8.decode(last.value()))
                            .map(entry -> journaled(entry, changes))
                            .orElseGet(EventReader::nothing)
                    : unnamed(changes);
        });
    }

    private static <T> CompletableFuture<Optional<T>> nothing() {
        return CompletableFuture.completedFuture(Optional.empty());
    }

    private CompletableFuture<Optional<KeyEvent>> journaled(JournalEntry entry, ChangeSearch.Changes changes) {
        Action action = entry.action();
        if (action == null || !scope.includes(action, entry.path(), entry.directory())) {
            return nothing();
        }
        if (action == Action.EXPIRE && !scope.path().isBelow(entry.path())) {
            return nothing(); // the rest of a directory whose expiry was reported
        }
        if (entry.directory()) {
            return directory(action, entry.path(), changes.revision());
        }
        Bytes key = entry.path().file();
        return changes.events().stream()
                .filter(event -> event.kv().key().equals(key))
                .findFirst()
                .map(event -> file(action, entry.path(), event))
                .orElseGet(EventReader::nothing);
    }

    private CompletableFuture<Optional<KeyEvent>> unnamed(ChangeSearch.Changes changes) {
        List<Event> sorted = new ArrayList<>(changes.events());
        sorted.sort(Comparator.comparing(event -> event.kv().key()));
        long revision = changes.revision();
        for (Event event : sorted) {
            NodePath path = DirectoryExpiry.expiredBy(event);
            if (path != null && scope.includes(Action.EXPIRE, path, true)) {
                return expired(path, revision);
            }
        }
        boolean inDirectory = sorted.stream()
                .anyMatch(event -> event.type() == EventType.DELETE
                        && event.prevKv() != null
                        && NodeLeases.isOfDirectory(event.prevKv().lease()));
        if (!inDirectory || scope.path().ancestors().isEmpty()) {
            return firstFile(sorted);
        }
        return expiredAbove(revision)
                .thenCompose(above -> above.map(path -> expired(path, revision)).orElseGet(() -> firstFile(sorted)));
    }

    /** Reports an expiry once the whole directory is gone, so that a read after the event agrees with it. */
    private CompletableFuture<Optional<KeyEvent>> expired(NodePath path, long revision) {
        return DirectoryExpiry.deleteRest(store, path, revision)
                .exceptionally(failure -> null) // the member retries
                .thenCompose(deleted -> directory(Action.EXPIRE, path, revision));
    }

    /** Returns the directory above the watched node that has expired at a revision. */
    private CompletableFuture<Optional<NodePath>> expiredAbove(long revision) {
        List<NodePath> above = scope.path().ancestors();
        return markers(above, revision - 1)
                .thenCombine(
                        markers(above, revision),
                        (before, after) -> IntStream.range(0, above.size())
                                .filter(i -> DirectoryTtl.of(before.get(i)) != null && after.get(i) == null)
                                .mapToObj(above::get)
                                .findFirst());
    }

    private CompletableFuture<List<@Nullable KeyValue>> markers(List<NodePath> directories, long revision) {
        return read(
                directories.stream().map(path -> at(path.marker(), revision)).toArray(RangeRequest[]::new));
    }

    private CompletableFuture<Optional<KeyEvent>> firstFile(List<Event> sorted) {
        for (Event event : sorted) {
            String key = LosslessUtf8.decode(event.kv().key());
            if (NodePath.isFile(key) && scope.includes(Action.SET, new NodePath(key), false)) {
                return actionOf(event).thenCompose(action -> file(action, new NodePath(key), event));
            }
        }
        return nothing();
    }

    private CompletableFuture<Action> actionOf(Event event) {
        if (event.type() == EventType.PUT) {
            return CompletableFuture.completedFuture(Action.SET);
        }
        long lease = event.prevKv() == null ? 0 : event.prevKv().lease();
        return lease == 0
                ? CompletableFuture.completedFuture(Action.DELETE)
                : leases.isGone(lease).thenApply(gone -> gone ? Action.EXPIRE : Action.DELETE);
    }

    private CompletableFuture<Optional<KeyEvent>> file(Action action, NodePath path, Event event) {
        long revision = event.kv().modRevision();
        return read(at(path.replacement(), revision), at(path.replacement(), revision - 1))
                .thenApply(replaced -> {
                    KeyValue previous = event.prevKv();
                    Node before = previous == null ? null : Nodes.file(previous, revisionOf(replaced.get(1)));
                    Node after = action.isDeletion()
                            ? Node.deleted(path, false, revision, before == null ? 0 : before.createdIndex())
                            : Nodes.file(event.kv(), revisionOf(replaced.get(0)));
                    return Optional.of(new KeyEvent(action, after, before, revision));
                });
    }

    private static long revisionOf(@Nullable KeyValue key) {
        return key == null ? 0 : key.modRevision();
    }

    private CompletableFuture<Optional<KeyEvent>> directory(Action action, NodePath path, long revision) {
        return read(at(path.marker(), revision), at(path.marker(), revision - 1), at(path.file(), revision - 1))
                .thenApply(read -> {
                    KeyValue marker = read.get(0);
                    KeyValue previous = read.get(1);
                    long created = previous == null ? 0 : previous.createRevision();
                    if (action.isDeletion()) {
                        return Optional.of(new KeyEvent(
                                action,
                                Node.deleted(path, true, revision, created),
                                Nodes.directory(path, previous, created, List.of()),
                                revision));
                    }
                    Node after = Nodes.directory(path, marker, action == Action.UPDATE ? created : revision, List.of());
                    KeyValue file = scope.withFile() || !path.equals(scope.path()) ? read.get(2) : null;
                    Node before = action == Action.UPDATE
                            ? Nodes.directory(path, previous, created, List.of())
                            : file == null ? null : Nodes.file(file, 0);
                    return Optional.of(new KeyEvent(action, after.changedAt(revision), before, revision));
                });
    }

    private static RangeRequest at(Bytes key, long revision) {
        return RangeRequest.builder(KeyRange.single(key))
                .revision(revision)
                .serializable(true)
                .build();
    }

    /** Reads single keys. Returns null for a missing key, and for all of them if a revision is compacted already. */
    private CompletableFuture<List<@Nullable KeyValue>> read(RangeRequest... keys) {
        List<RequestOp> reads = List.of(keys);
        return store.kv()
                .txn(new TxnRequest(List.of(), reads, List.of()))
                .<List<@Nullable KeyValue>>thenApply(done -> {
                    List<@Nullable KeyValue> values = new ArrayList<>();
                    done.responses().forEach(response -> values.add(Place.single(response)));
                    return values;
                })
                .exceptionallyCompose(failure -> NodeWatch.isCompacted(failure)
                        ? CompletableFuture.completedFuture(Arrays.asList(new @Nullable KeyValue[keys.length]))
                        : CompletableFuture.failedFuture(failure));
    }
}
