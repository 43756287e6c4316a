/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Delegate;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.TxnRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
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

    private final Delegate caller;
    private final Kv kv;
    private final NodeLeases leases;
    private final KeySpaceState state;
    private final Permissions permissions;
    private final ListingMemory memory;

    /**
     * Creates the key space of a caller. Its methods also fail with the errors of authentication, such as
     * {@code PERMISSION_DENIED}.
     *
     * @param caller the store, for the caller
     * @param state state that all key spaces of the member share
     */
    public KeySpace(Delegate caller, KeySpaceState state) {
        this.caller = caller;
        this.kv = caller.kv();
        this.leases = new NodeLeases(caller.leases(), state.wallMillis(), state.leaseCounter);
        this.state = state;
        this.permissions = new Permissions(caller);
        this.memory = new ListingMemory(state.listings);
    }

    /** Deletes the nodes with a TTL of their own when their directory expires. Called once for each member. */
    public static void watchDirectories(Delegate member) {
        DirectoryExpiry.watch(member);
    }

    /** Fails unless the caller is a valid user or needs none. */
    public CompletableFuture<?> requireUser() {
        return caller.require(Txns.when(List.of(), List.of(), List.of()), false);
    }

    /** Releases the memory that listings have reserved. The transport calls this once it has sent the response. */
    public void release() {
        memory.release();
    }

    /** Executes a request unless its path is beyond the limits. */
    private <T> CompletableFuture<T> at(String path, Function<NodePath, CompletableFuture<T>> request) {
        if (NodePath.isWithinLimits(path)) {
            return request.apply(NodePath.of(path));
        }
        String reason = "the path has more than " + NodePath.PARTS_MAX + " parts, or its directories are too long";
        return CompletableFuture.failedFuture(new KeyException(KeyError.BEYOND_LIMIT, reason, 0));
    }

    /** Executes a request that changes a node, which must not be the root. */
    private CompletableFuture<KeyEvent> change(String path, Function<NodePath, CompletableFuture<KeyEvent>> request) {
        return at(path, node -> node.isRoot() ? rootIsReadOnly() : request.apply(node));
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
        return at(path, node -> {
            KeyRange file = KeyRange.single(node.file());
            KeyRange either = permissions.mayRead(node.filesBelow()) ? node.filesBelow() : file;
            return permissions.requireRead(either, linearizable).thenCompose(permitted -> {
                CompletableFuture<KeyEvent> read = read(node, recursive, linearizable);
                // Checked after the read, so that it shows no key that was written after a permission was revoked.
                return read.handle((event, failure) -> isListing(event, failure) ? node.filesBelow() : file)
                        .thenCompose(shown -> permissions.requireRead(shown, false))
                        .thenCompose(stillPermitted -> read);
            });
        });
    }

    private static boolean isListing(@Nullable KeyEvent event, @Nullable Throwable failure) {
        return event != null
                ? event.node().directory()
                : failure != null
                        && EtcdException.causeOf(failure) instanceof KeyException known
                        && known.error() == KeyError.BEYOND_LIMIT;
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
        return permissions
                .requireRead(node.path().filesBelow(), false)
                .thenCompose(
                        permitted -> new Listing(caller, leases, memory, node.path(), recursive).read(place.revision()))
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
     * @return the change. Fails with {@code NOT_A_FILE} if the path is a directory
     */
    public CompletableFuture<KeyEvent> set(String path, Content content) {
        return change(
                path,
                node -> store(
                        content,
                        lease -> content.directory()
                                ? new MakeDirectory(node, content, lease, leases.nowMillis())
                                : new SetFile(node, content, lease, false)));
    }

    /**
     * Creates a file or directory.
     *
     * @param path path of the node
     * @return the change. Fails with {@code KEY_EXISTS} if there is a node
     */
    public CompletableFuture<KeyEvent> create(String path, Content content) {
        return change(path, node -> store(content, lease -> new Create(node, content, lease, leases.nowMillis())));
    }

    /**
     * Creates a file or directory whose name is a number with 20 digits. It is greater than those of all nodes that
     * were created like this in the same directory, and equal to the created index unless there were concurrent writes.
     *
     * @param directory path of the directory
     * @return the change
     */
    public CompletableFuture<KeyEvent> createInOrder(String directory, Content content) {
        return at(directory, above -> {
            // The name is not known yet, so it can be any.
            TxnRequest anyChild = Txns.when(List.of(), List.of(DeleteRangeRequest.of(above.filesBelow())), List.of());
            return withLease(
                    anyChild,
                    content,
                    lease -> new CreateInOrder(permissions, state, above, content, lease, leases.nowMillis()).run());
        });
    }

    /**
     * Changes an existing file, or the TTL of an existing directory.
     *
     * @param path path of the node
     * @param content the new content; a directory has no value
     * @return the change. Fails with {@code KEY_NOT_FOUND}, or with {@code NOT_A_FILE} if a directory would get a value
     */
    public CompletableFuture<KeyEvent> update(String path, Content content) {
        return change(path, node -> {
            if (!content.value().isEmpty()) {
                return updateFile(node, content);
            }
            // A directory needs the permissions of a file too.
            Write file = new ReplaceFile(node, content, Condition.NONE, Action.UPDATE, 0);
            return permissions
                    .require(firstAttempt(file))
                    .thenCompose(permitted -> Place.read(kv, node, true))
                    .thenCompose(place ->
                            place.node().file() == null && place.node().isDirectory()
                                    ? permissions
                                            .require(firstAttempt(place))
                                            .thenCompose(permitted -> updateDirectory(place, content.ttlSeconds()))
                                    : updateFile(node, content));
        });
    }

    private CompletableFuture<KeyEvent> updateFile(NodePath path, Content content) {
        return store(content, lease -> new ReplaceFile(path, content, Condition.NONE, Action.UPDATE, lease));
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
        // Without a TTL of its own, the directory has the lease of one above it, which must not be renewed.
        CompletableFuture<Boolean> renewed = before == null || known.directoryLease() == 0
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
        LeaseMove move = new LeaseMove(caller, known.path(), known.directoryLease(), lease);
        return move.next()
                .thenCompose(first ->
                        updateDirectory(place, ttlSeconds, new UpdateDirectory(known, value, ownLease, lease, first)))
                .whenComplete((event, failure) -> {
                    if (ownLease != 0 && failure != null && isRefusal(EtcdException.causeOf(failure))) {
                        leases.revoke(ownLease); // was granted for this update, and has no key yet
                    }
                })
                .thenCompose(event -> move.run().thenApply(moved -> event));
    }

    /** Executes the update, or starts again if a client has changed the directory or a node in it meanwhile. */
    private CompletableFuture<KeyEvent> updateDirectory(
            Place place, @Nullable Long ttlSeconds, UpdateDirectory update) {
        Surroundings above = Surroundings.of(place.above());
        return permissions.execute(update.request(above)).thenCompose(done -> {
            KeyEvent event = update.result(done);
            return event != null
                    ? CompletableFuture.completedFuture(event)
                    : update(update.path().text(), new Content(Bytes.EMPTY, true, ttlSeconds, false));
        });
    }

    /**
     * Replaces a file that fulfills a condition.
     *
     * @param condition required state of the file
     * @return the change. Fails with {@code COMPARE_FAILED}, {@code KEY_NOT_FOUND} or {@code NOT_A_FILE}
     */
    public CompletableFuture<KeyEvent> compareAndSwap(String path, Condition condition, Content content) {
        return change(
                path,
                node -> store(
                        content, lease -> new ReplaceFile(node, content, condition, Action.COMPARE_AND_SWAP, lease)));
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
        DeleteFile.Directories directories = recursive
                ? DeleteFile.Directories.DELETE_ALL
                : directory ? DeleteFile.Directories.DELETE_EMPTY : DeleteFile.Directories.KEEP;
        return change(path, node -> {
            Write file = new DeleteFile(node, Condition.NONE, Action.DELETE, directories);
            if (!recursive || permissions.permits(firstAttempt(file))) {
                return execute(file, false);
            }
            // The user may not delete a file with this path, but perhaps a directory.
            return permissions
                    .require(firstAttempt(new DeleteDirectory(new Level(node, null, null, null), true)))
                    .thenCompose(permitted -> retry(file, 0))
                    .thenApply(event -> permissions.visiblePart(event, false));
        });
    }

    /**
     * Deletes a file that fulfills a condition.
     *
     * @param condition required state of the file
     * @return the change. Fails with {@code COMPARE_FAILED}, {@code KEY_NOT_FOUND} or {@code NOT_A_FILE}
     */
    public CompletableFuture<KeyEvent> compareAndDelete(String path, Condition condition) {
        return at(
                path,
                node -> execute(
                        new DeleteFile(node, condition, Action.COMPARE_AND_DELETE, DeleteFile.Directories.KEEP),
                        false));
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
        return fromIndex == 0
                ? caller.whenCurrent(() -> watchLocally(path, recursive, 0))
                : watchLocally(path, recursive, fromIndex);
    }

    private CompletableFuture<NodeWatch> watchLocally(String path, boolean recursive, long fromIndex) {
        return at(path, node -> {
            KeyRange file = KeyRange.single(node.file());
            return permissions
                    .requireRead(recursive ? node.filesBelow() : file, false)
                    .thenCompose(permitted -> {
                        NodeWatch.Scope scope =
                                new NodeWatch.Scope(node, recursive, !recursive || permissions.mayRead(file));
                        return NodeWatch.open(caller, leases, state.watchRoom, scope, fromIndex);
                    });
        });
    }

    private <T> CompletableFuture<T> rootIsReadOnly() {
        return kv.range(Place.revisionOnly()).thenApply(now -> {
            throw new KeyException(KeyError.ROOT_IS_READ_ONLY, "/", now.header().revision());
        });
    }

    private static TxnRequest firstAttempt(Write write) {
        return write.request(Surroundings.expected(write.path()));
    }

    /** Returns an update of a directory, to check its permissions before its lease is renewed or granted. */
    private static TxnRequest firstAttempt(Place directory) {
        return new UpdateDirectory(directory.node(), Bytes.EMPTY, 0, 0, List.of())
                .request(Surroundings.of(directory.above()));
    }

    /** Executes a write that gets the lease of its TTL, or 0. */
    private CompletableFuture<KeyEvent> store(Content content, LongFunction<Write> write) {
        if (content.ttlSeconds() == null) {
            return execute(write.apply(0), content.refresh());
        }
        long anyLease = 1;
        return withLease(
                firstAttempt(write.apply(anyLease)), content, lease -> execute(write.apply(lease), content.refresh()));
    }

    /** Checks permissions, grants a lease if the content has a TTL, and revokes it if nothing was stored. */
    private CompletableFuture<KeyEvent> withLease(
            TxnRequest expected, Content content, LongFunction<CompletableFuture<KeyEvent>> write) {
        Long ttl = content.ttlSeconds();
        CompletableFuture<?> permitted = permissions.require(expected);
        if (ttl == null) {
            return permitted.thenCompose(granted -> write.apply(0));
        }
        return permitted
                .thenCompose(granted -> leases.grant(ttl, content.directory()))
                .thenCompose(lease -> write.apply(lease).whenComplete((event, failure) -> {
                    boolean unused = failure != null && isRefusal(EtcdException.causeOf(failure));
                    if (unused || ttl == 0) {
                        leases.revoke(lease);
                    }
                }));
    }

    /** Returns whether a failure proves that nothing was stored. */
    private static boolean isRefusal(Throwable cause) {
        return cause instanceof KeyException || (cause instanceof EtcdException known && !known.isOutcomeUnknown());
    }

    private CompletableFuture<KeyEvent> execute(Write write, boolean refresh) {
        return execute(write, Surroundings.expected(write.path()), 0)
                .thenApply(event -> permissions.visiblePart(event, refresh));
    }

    private CompletableFuture<KeyEvent> execute(Write write, Surroundings above, int attempt) {
        return permissions.execute(write.request(above)).thenCompose(done -> {
            KeyEvent event = write.result(done);
            if (event != null) {
                leases.revokeUnused(done);
                return CompletableFuture.completedFuture(event);
            }
            return attempt == ATTEMPTS_MAX
                    ? CompletableFuture.failedFuture(EtcdError.TIMEOUT.exception())
                    : retry(write, attempt + 1);
        });
    }

    /** Reads the path, and executes the write that suits its state. */
    private CompletableFuture<KeyEvent> retry(Write write, int attempt) {
        return Place.read(kv, write.path(), true).thenCompose(place -> {
            Write next;
            try {
                next = write.next(place);
            } catch (KeyException e) { // a failed comparison shows the value, and permissions may have changed
                return e.error() != KeyError.COMPARE_FAILED
                        ? CompletableFuture.failedFuture(e)
                        : permissions
                                .requireRead(KeyRange.single(write.path().file()), false)
                                .thenCompose(permitted -> CompletableFuture.failedFuture(e));
            }
            return execute(next, Surroundings.of(place.above()), attempt);
        });
    }
}
