/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.inbound.Watches;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.TxnRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * The operations of etcd's v2 API on keys. Each one is atomic.
 *
 * <p>Paths start with a slash. Missing directories above a new node are created. Indexes are revisions of the store.
 *
 * <p>Methods return at once and do not throw. The returned futures fail with {@link KeyException} for the errors of the
 * v2 API, and with {@link EtcdException} for others. They are completed on a thread of the member, so a callback must
 * not block. Thread-safe; cheap to create, so a transport creates one for each request, with the services of its
 * caller.
 */
@API(status = API.Status.INTERNAL)
public final class KeySpace {
    private static final int ATTEMPTS_MAX = 100;

    private final Kv kv;
    private final Watches watches;
    private final NodeLeases leases;
    private final KeySpaceState state;
    private final Permissions permissions;

    /**
     * Creates the key space with all permissions of some services.
     *
     * @param services services of the member
     * @param state state that all key spaces of the member share
     */
    public KeySpace(Services services, KeySpaceState state) {
        this(services, state, Permissions.ALL);
    }

    private KeySpace(Services services, KeySpaceState state, Permissions permissions) {
        this.kv = services.kv();
        this.watches = services.watches();
        this.leases = new NodeLeases(services.leases(), state.wallMillis(), state.leaseCounter);
        this.state = state;
        this.permissions = permissions;
    }

    /**
     * Creates the key space for a user. A file needs the permission for its key, and a directory that for all keys
     * below.
     *
     * @param services services of the member with all permissions
     * @param user services of the user
     * @param state state that all key spaces of the member share
     * @return the key space. Its methods also fail with {@code PERMISSION_DENIED}
     */
    public static KeySpace ofUser(Services services, Services user, KeySpaceState state) {
        return new KeySpace(services, state, new Permissions(user.kv()));
    }

    /**
     * Reads a file, or a directory with its children.
     *
     * @param path path of the node
     * @param recursive whether to read the children of its directories too
     * @param linearizable whether the result must be linearizable; if false, the member reads its own state
     * @return the node. Fails with {@code KEY_NOT_FOUND}, or {@code NOT_A_DIRECTORY} if a part of the path is a file
     */
    public CompletableFuture<KeyEvent> get(String path, boolean recursive, boolean linearizable) {
        NodePath node = NodePath.of(path);
        CompletableFuture<KeyEvent> read = read(node, recursive, linearizable);
        return read.handle((event, failure) ->
                        event != null && event.node().directory() ? node.filesBelow() : KeyRange.single(node.file()))
                .thenCompose(permissions::requireRead)
                .thenCompose(permitted -> read);
    }

    private CompletableFuture<KeyEvent> read(NodePath node, boolean recursive, boolean linearizable) {
        TxnRequest read = new TxnRequest(
                List.of(),
                List.of(Txns.get(node.file(), linearizable), Txns.get(node.replacement(), linearizable)),
                List.of());
        return kv.txn(read).thenCompose(found -> {
            KeyValue file = Place.single(found.responses().get(0));
            if (file == null || node.isRoot()) {
                return Place.read(kv, node, linearizable).thenCompose(place -> read(place, recursive));
            }
            KeyValue replaced = Place.single(found.responses().get(1));
            return read(
                    file,
                    replaced == null ? 0 : replaced.modRevision(),
                    found.header().revision());
        });
    }

    private CompletableFuture<KeyEvent> read(KeyValue file, long replaced, long revision) {
        return leases.expirations(List.of(file))
                .thenApply(times -> new KeyEvent(Action.GET, Nodes.file(file, replaced, times), null, revision));
    }

    private CompletableFuture<KeyEvent> read(Place place, boolean recursive) {
        Level node = place.node();
        if (node.file() != null && !node.path().isRoot()) {
            return read(node.file(), place.replaced(), place.revision());
        }
        if (!node.isDirectory()) {
            throw place.notFound();
        }
        return new Listing(kv, leases, node.path(), recursive)
                .read(place.revision())
                .thenApply(children -> new KeyEvent(
                        Action.GET,
                        Nodes.directory(node.path(), node.marker(), node.directoryIndex(), children),
                        null,
                        place.revision()));
    }

    /**
     * Stores a file, or creates a directory. An existing file is replaced.
     *
     * @param path path of the node
     * @param content the new content
     * @return the change. Fails with {@code NOT_A_FILE} if the path is a directory
     */
    public CompletableFuture<KeyEvent> set(String path, Content content) {
        NodePath node = NodePath.of(path);
        if (node.isRoot()) {
            return rootIsReadOnly();
        }
        return withLease(
                KeyRange.single(node.file()),
                content,
                lease -> execute(
                        content.directory()
                                ? new MakeDirectory(node, content, lease, leases.nowMillis())
                                : new SetFile(node, content, lease)));
    }

    /**
     * Creates a file or directory.
     *
     * @param path path of the node
     * @param content its content
     * @return the change. Fails with {@code KEY_EXISTS} if there is a node
     */
    public CompletableFuture<KeyEvent> create(String path, Content content) {
        NodePath node = NodePath.of(path);
        return node.isRoot()
                ? rootIsReadOnly()
                : withLease(
                        KeyRange.single(node.file()),
                        content,
                        lease -> execute(new Create(node, content, lease, leases.nowMillis())));
    }

    /**
     * Creates a file or directory whose name is a number with 20 digits. It is greater than those of all nodes that
     * were created like this in the same directory, and equal to the created index unless there were concurrent writes.
     *
     * @param directory path of the directory
     * @param content content of the node
     * @return the change
     */
    public CompletableFuture<KeyEvent> createInOrder(String directory, Content content) {
        NodePath above = NodePath.of(directory);
        return withLease(
                above.filesBelow(),
                content,
                lease -> new CreateInOrder(kv, state, above, content, lease, leases.nowMillis()).run());
    }

    /**
     * Changes an existing file, or the TTL of an existing directory.
     *
     * @param path path of the node
     * @param content the new content; a directory has no value
     * @return the change. Fails with {@code KEY_NOT_FOUND}, or with {@code NOT_A_FILE} if a directory would get a value
     */
    public CompletableFuture<KeyEvent> update(String path, Content content) {
        NodePath node = NodePath.of(path);
        if (node.isRoot()) {
            return rootIsReadOnly();
        }
        if (!content.value().isEmpty()) {
            return updateFile(node, content);
        }
        return Place.read(kv, node, true).thenCompose(place -> {
            if (place.node().file() == null && place.node().isDirectory()) {
                return permissions
                        .requireWrite(KeyRange.single(node.file()))
                        .thenCompose(granted -> updateDirectory(place, content.ttlSeconds()));
            }
            return updateFile(node, content);
        });
    }

    private CompletableFuture<KeyEvent> updateFile(NodePath path, Content content) {
        return withLease(
                KeyRange.single(path.file()),
                content,
                lease -> execute(new ReplaceFile(path, content, Condition.NONE, Action.UPDATE, lease)));
    }

    /**
     * Renews the lease of the directory if its TTL has the same length, and else attaches all nodes below to a new one.
     */
    private CompletableFuture<KeyEvent> updateDirectory(Place place, @Nullable Long ttlSeconds) {
        Level known = place.node();
        DirectoryTtl before = DirectoryTtl.of(known.marker());
        if (ttlSeconds == null) {
            long inherited = Surroundings.of(place.above()).lease();
            return before == null
                    ? updateDirectory(place, null, new UpdateDirectory(known, Bytes.EMPTY, 0, inherited, List.of()))
                    : updateDirectory(place, null, Bytes.EMPTY, 0, inherited);
        }
        Bytes value = DirectoryTtl.encode(ttlSeconds, leases.nowMillis());
        CompletableFuture<Boolean> renewed = known.directoryLease() == 0
                ? CompletableFuture.completedFuture(false)
                : leases.renew(known.directoryLease());
        return renewed.thenCompose(alive -> {
            long lease = known.directoryLease();
            if (alive && before != null && before.seconds() == ttlSeconds) {
                return updateDirectory(place, ttlSeconds, new UpdateDirectory(known, value, lease, lease, List.of()));
            }
            return leases.grant(ttlSeconds, true)
                    .thenCompose(granted -> updateDirectory(place, ttlSeconds, value, granted, granted));
        });
    }

    private CompletableFuture<KeyEvent> updateDirectory(
            Place place, @Nullable Long ttlSeconds, Bytes value, long ownLease, long lease) {
        Level known = place.node();
        LeaseMove move = new LeaseMove(kv, known.path(), known.directoryLease(), lease);
        return move.next()
                .thenCompose(first -> updateDirectory(
                                place, ttlSeconds, new UpdateDirectory(known, value, ownLease, lease, first))
                        .thenCompose(event -> move.run().thenApply(moved -> event)));
    }

    /** Executes the update, or starts again if a client has changed the directory or a node in it meanwhile. */
    private CompletableFuture<KeyEvent> updateDirectory(
            Place place, @Nullable Long ttlSeconds, UpdateDirectory update) {
        Surroundings above = Surroundings.of(place.above());
        return kv.txn(update.request(above)).thenCompose(done -> {
            KeyEvent event = update.result(done);
            return event != null
                    ? CompletableFuture.completedFuture(event)
                    : update(update.path().text(), new Content(Bytes.EMPTY, true, ttlSeconds, false));
        });
    }

    /**
     * Replaces a file that fulfills a condition.
     *
     * @param path path of the file
     * @param condition required state of the file
     * @param content the new content
     * @return the change. Fails with {@code COMPARE_FAILED}, {@code KEY_NOT_FOUND} or {@code NOT_A_FILE}
     */
    public CompletableFuture<KeyEvent> compareAndSwap(String path, Condition condition, Content content) {
        NodePath node = NodePath.of(path);
        return node.isRoot()
                ? rootIsReadOnly()
                : withLease(
                        KeyRange.single(node.file()),
                        content,
                        lease -> execute(new ReplaceFile(node, content, condition, Action.COMPARE_AND_SWAP, lease)));
    }

    /**
     * Deletes a file or directory.
     *
     * @param path path of the node
     * @param directory whether to delete an empty directory too
     * @param recursive whether to delete a directory with all nodes below it
     * @return the change. Fails with {@code KEY_NOT_FOUND}, {@code NOT_A_FILE} or {@code DIRECTORY_NOT_EMPTY}
     */
    public CompletableFuture<KeyEvent> delete(String path, boolean directory, boolean recursive) {
        NodePath node = NodePath.of(path);
        DeleteFile.Directories directories = recursive
                ? DeleteFile.Directories.DELETE_ALL
                : directory ? DeleteFile.Directories.DELETE_EMPTY : DeleteFile.Directories.KEEP;
        return node.isRoot()
                ? rootIsReadOnly()
                : permissions
                        .requireWrite(recursive ? node.filesBelow() : KeyRange.single(node.file()))
                        .thenCompose(
                                granted -> execute(new DeleteFile(node, Condition.NONE, Action.DELETE, directories)));
    }

    /**
     * Deletes a file that fulfills a condition.
     *
     * @param path path of the file
     * @param condition required state of the file
     * @return the change. Fails with {@code COMPARE_FAILED}, {@code KEY_NOT_FOUND} or {@code NOT_A_FILE}
     */
    public CompletableFuture<KeyEvent> compareAndDelete(String path, Condition condition) {
        NodePath node = NodePath.of(path);
        return permissions
                .requireWrite(KeyRange.single(node.file()))
                .thenCompose(granted -> execute(
                        new DeleteFile(node, condition, Action.COMPARE_AND_DELETE, DeleteFile.Directories.KEEP)));
    }

    /**
     * Watches a node.
     *
     * @param path path of the node, which need not exist
     * @param recursive whether to watch the nodes below it too, except hidden ones
     * @param fromIndex first index to report; 0 for changes from now on
     * @return the watch, which the caller must close. Fails with {@code HISTORY_CLEARED} if the first index is
     *     compacted
     */
    public CompletableFuture<NodeWatch> watch(String path, boolean recursive, long fromIndex) {
        NodePath node = NodePath.of(path);
        return permissions
                .requireRead(recursive ? node.filesBelow() : KeyRange.single(node.file()))
                .thenCompose(granted ->
                        NodeWatch.open(kv, watches, leases, new NodeWatch.Scope(node, recursive), fromIndex));
    }

    private <T> CompletableFuture<T> rootIsReadOnly() {
        return kv.range(Place.revisionOnly()).thenApply(now -> {
            throw new KeyException(KeyError.ROOT_IS_READ_ONLY, "/", now.header().revision());
        });
    }

    /** Checks permissions, grants a lease if the content has a TTL, and revokes it if nothing was stored. */
    private CompletableFuture<KeyEvent> withLease(
            KeyRange changed, Content content, LongFunction<CompletableFuture<KeyEvent>> write) {
        Long ttl = content.ttlSeconds();
        CompletableFuture<?> permitted = permissions.requireWrite(changed);
        if (ttl == null) {
            return permitted.thenCompose(granted -> write.apply(0));
        }
        return permitted
                .thenCompose(granted -> leases.grant(ttl, content.directory()))
                .thenCompose(lease -> write.apply(lease).whenComplete((event, failure) -> {
                    boolean unused = failure != null && EtcdException.causeOf(failure) instanceof KeyException;
                    if (unused || ttl == 0) {
                        leases.revoke(lease);
                    }
                }));
    }

    private CompletableFuture<KeyEvent> execute(Write write) {
        return execute(write, Surroundings.expected(write.path()), 0);
    }

    private CompletableFuture<KeyEvent> execute(Write write, Surroundings above, int attempt) {
        return kv.txn(write.request(above)).thenCompose(done -> {
            KeyEvent event = write.result(done, above);
            if (event != null) {
                return CompletableFuture.completedFuture(event);
            }
            if (attempt == ATTEMPTS_MAX) {
                return CompletableFuture.failedFuture(EtcdError.TIMEOUT.exception());
            }
            return Place.read(kv, write.path(), true)
                    .thenCompose(place -> execute(write.next(place), Surroundings.of(place.above()), attempt + 1));
        });
    }
}
