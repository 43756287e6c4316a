/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Services;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * A consistent key-value store: inside this program, or a cluster of Quorate or etcd.
 *
 * <pre>{@code
 * try (Quorate store = Quorate.open("mem:")) {
 *     store.put("greeting", "hello");
 *     String text = store.get("greeting").orElseThrow().text();
 * }
 * }</pre>
 *
 * <p>Calls block and are linearizable. Text is stored as UTF-8, and keys are ordered by their bytes. An empty key or a
 * text with an unpaired surrogate is an {@link IllegalArgumentException}.
 *
 * <p>While the store has no leader or cannot be reached, a read is repeated until the
 * {@linkplain QuorateBuilder#timeLimit time limit}. A write is repeated only if it was certainly not accepted, or has a
 * {@linkplain Txn#commitOnce(String, Duration) receipt}. If a write fails and may still take effect, it throws
 * {@link UnknownOutcomeException}; after any other {@link QuorateException} nothing has changed. An interrupt ends a
 * call with one of these two and leaves the flag of the thread set, unless the method declares
 * {@link InterruptedException}.
 *
 * <p>Thread-safe. A program needs one instance for each store, which any number of threads may call, also virtual ones.
 * An instance and its namespaces have up to 1,024 requests in flight, or fewer that write about 4 MiB. Further calls
 * wait for their turn, in the order in which they began. The wait counts towards the timeout. A call that has waited
 * for half of that fails without sending its request, and so does one that is interrupted or whose store is closed. Its
 * outcome is then unknown only if that of an earlier attempt was. Watches, views and the reads of a lock's queue have
 * separate turns, and wait for those until their caller's timeout, if any. Lease renewals, releases, the calls of
 * listeners, and {@link #services} never wait for a turn. A listener can still wait for another caller that does: one
 * that writes the same registered key or counter, or that has asked for the same lock before it. {@link #lock(String)}
 * and {@link #lead(String, String, LeaderTask)} have no timeout, so they wait for their turns however long it takes.
 *
 * <p>A remote client survives an {@link OutOfMemoryError} of the application. Once the heap has room again, it logs a
 * warning, reconnects, and renews its leases. A lock whose TTL has passed is lost. Candidates and registrations
 * continue, but a waiting lock or candidate loses its place in the queue. Watches and views resume, but one that was
 * delivering a change may end instead. A write that has no response by then, or by its time limit, fails with an
 * unknown outcome. A class whose initialization has failed stays unusable, and the work that needs it fails with a
 * {@link NoClassDefFoundError}.
 */
@API(status = API.Status.STABLE)
public interface Quorate extends AutoCloseable {
    /**
     * Opens a store with the default options.
     *
     * @param url one of the forms of {@link #builder(String)}
     */
    static Quorate open(String url) {
        return builder(url).open();
    }

    /**
     * Configures a store. The URL has one of these forms:
     *
     * <ul>
     *   <li>{@code mem:} starts a new, empty member in memory. It needs the artifact {@code quorate-server}.
     *   <li>{@code file:data?storage=rocksdb} starts a member with a data directory, and needs that artifact too.
     *   <li>{@code jdbc:postgresql://db/app?user=app} or {@code postgres://app@db/app} starts an instance of the store
     *       in that database, and waits while it is unreachable. It also needs {@code quorate-log-postgres}. Parameters
     *       that name a flag of the server configure the instance, and all other parameters configure the driver.
     *   <li>{@code https://a:2379,https://b:2379}, or {@code http}, is a cluster of Quorate or of etcd 3.5 and later.
     *       It needs {@code quorate-client}, and connects with the first call, unless it has a
     *       {@linkplain QuorateBuilder#startLimit start limit}.
     * </ul>
     *
     * <p>The parameters of {@code mem:} and {@code file:} are the flags of the server without their dashes, and
     * {@code config-file}. In the path and the parameters, {@code %} starts an escape such as {@code %3F}; every other
     * character stands for itself, also a space and {@code +}. Unless the parameters configure auto-compaction, these
     * stores compact their history by themselves. They retain the latest 50,000 revisions, unless these take more than
     * 64 MiB or an eighth of the free quota, and the revisions of open {@linkplain #list(String) lists}.
     */
    static QuorateBuilder builder(String url) {
        return new QuorateBuilder(Providers.opener(Arguments.present(url, "URL")));
    }

    /** Configures a client of the services of an embedded member. Closing the client does not stop the member. */
    static QuorateBuilder builder(Services services) {
        return new QuorateBuilder(Providers.opener(Arguments.present(services, "services")));
    }

    /** Returns the entry of a key, if it exists. */
    default Optional<Entry> get(String key) {
        return get(Arguments.key(key));
    }

    /** Like {@link #get(String)}, for bytes. */
    Optional<Entry> get(Bytes key);

    /**
     * Returns the entries whose keys start with a prefix, in the order of the keys, as they were during this call. The
     * stream reads them in pages while it is consumed, and need not be closed. If the store compacts that revision
     * before the last page is read, the stream throws {@link CompactedException}; it never mixes revisions. The
     * automatic compaction of {@code mem:} and {@code file:} waits for the stream until it has not been read for a
     * minute, or until the writes since its start have taken half of the free quota.
     *
     * @param prefix empty for all keys
     */
    default Stream<Entry> list(String prefix) {
        return list(Arguments.utf8(prefix, "prefix"));
    }

    /** Like {@link #list(String)}, for bytes. */
    default Stream<Entry> list(Bytes prefix) {
        return list(prefix, Bytes.EMPTY);
    }

    /**
     * Like {@link #list(String)}, but only the entries whose keys follow a given one. It reads the store as it is now,
     * so a listing that is continued in this way can mix revisions.
     *
     * @param afterKey a whole key, such as the last one of an earlier list, which need not exist; empty to begin with
     *     the first key
     * @throws IllegalArgumentException if that key is not empty and does not start with the prefix
     */
    default Stream<Entry> list(String prefix, String afterKey) {
        return list(Arguments.utf8(prefix, "prefix"), Arguments.utf8(afterKey, "key"));
    }

    /** Like {@link #list(String, String)}, for bytes. */
    Stream<Entry> list(Bytes prefix, Bytes afterKey);

    /**
     * Like {@link #list(String, String)}, but the entries whose keys precede a given one, the highest key first. The
     * store sorts all of those keys for each page, so this is slower.
     *
     * @param beforeKey a whole key, which need not exist; empty to begin with the last key
     * @throws IllegalArgumentException if that key is not empty and does not start with the prefix
     */
    default Stream<Entry> listDescending(String prefix, String beforeKey) {
        return listDescending(Arguments.utf8(prefix, "prefix"), Arguments.utf8(beforeKey, "key"));
    }

    /** Like {@link #listDescending(String, String)}, for bytes. */
    Stream<Entry> listDescending(Bytes prefix, Bytes beforeKey);

    /** Like {@link #list(String)}, but the store sends only the keys. Bytes that are not UTF-8 become U+FFFD. */
    default Stream<String> keys(String prefix) {
        return keys(Arguments.utf8(prefix, "prefix")).map(Bytes::toUtf8);
    }

    /** Like {@link #keys(String)}, for bytes. */
    Stream<Bytes> keys(Bytes prefix);

    /**
     * Returns the number of keys that start with a prefix. The store counts them, and sends none.
     *
     * @param prefix empty for all keys
     */
    default long count(String prefix) {
        return count(Arguments.utf8(prefix, "prefix"));
    }

    /** Like {@link #count(String)}, for bytes. */
    long count(Bytes prefix);

    /**
     * Stores a value, and returns the revision of the change. The key loses its TTL.
     *
     * <p>A key that this client has {@linkplain #register(String, String) registered} or {@linkplain #tryClaim(String,
     * String) holds} keeps its lease, and a registration adopts the value. That is true for each write of this client
     * that has neither a TTL nor a lease, except through {@link #services}.
     *
     * @throws HoldLostException if this client has lost its claim of the key, and has not closed that yet. Any other
     *     write that would put the key throws this too, and changes nothing
     */
    default long put(String key, String value) {
        return put(Arguments.key(key), Arguments.utf8(value, "value"));
    }

    /** Like {@link #put(String, String)}, for bytes. */
    long put(Bytes key, Bytes value);

    /**
     * Stores a value that the store deletes after some time, also if this client is closed. A later put of the key
     * replaces the TTL with its own, or removes it. The key can stay longer, because each new leader of the cluster and
     * each restart may begin the TTL again, or continue it from an earlier checkpoint. A user needs the permissions to
     * read and to write the key.
     *
     * <p>Each such key has a lease of its own, which takes memory in the store. This client revokes the lease when it
     * deletes or overwrites the key. If another client does so, this one notices only at its later puts with a TTL, and
     * otherwise the lease stays until it expires. To rename a key and keep its lease, put the new key and delete the
     * old one in one transaction, because this client might revoke the lease between two calls.
     *
     * @param ttl positive; rounded up to whole seconds, and to the minimum of the store, which is 2 s by default
     * @return the revision of the change
     * @throws UnknownOutcomeException if the value may have been stored; it then has its TTL
     */
    default long put(String key, String value, Duration ttl) {
        return put(Arguments.key(key), Arguments.utf8(value, "value"), ttl);
    }

    /** Like {@link #put(String, String, Duration)}, for bytes. */
    long put(Bytes key, Bytes value, Duration ttl);

    /** Deletes a key, and returns whether it existed. */
    default boolean delete(String key) {
        return delete(Arguments.key(key));
    }

    /** Like {@link #delete(String)}, for bytes. */
    boolean delete(Bytes key);

    /**
     * Deletes all keys that start with a prefix, atomically, and returns their number.
     *
     * @param prefix empty for all keys
     */
    default long deletePrefix(String prefix) {
        return deletePrefix(Arguments.utf8(prefix, "prefix"));
    }

    /** Like {@link #deletePrefix(String)}, for bytes. */
    long deletePrefix(Bytes prefix);

    /**
     * Stores a value if the key has an expected one, and returns whether it had. As with a {@linkplain #put(String,
     * String) put}, the key then loses its TTL, which {@link #update(String, Function)} keeps.
     *
     * @param expected null if the key must not exist
     */
    default boolean compareAndSet(String key, @Nullable String expected, String next) {
        return compareAndSet(
                Arguments.key(key),
                expected == null ? null : Arguments.utf8(expected, "expected value"),
                Arguments.utf8(next, "value"));
    }

    /** Like {@link #compareAndSet(String, String, String)}, for bytes. */
    boolean compareAndSet(Bytes key, @Nullable Bytes expected, Bytes next);

    /**
     * Like {@link #compareAndSet(String, String, String)}, but the store deletes the new value after a
     * {@linkplain #put(String, String, Duration) TTL}. If the key has another value, its TTL does not change.
     */
    default boolean compareAndSet(String key, @Nullable String expected, String next, Duration ttl) {
        return compareAndSet(
                Arguments.key(key),
                expected == null ? null : Arguments.utf8(expected, "expected value"),
                Arguments.utf8(next, "value"),
                ttl);
    }

    /** Like {@link #compareAndSet(String, String, String, Duration)}, for bytes. */
    boolean compareAndSet(Bytes key, @Nullable Bytes expected, Bytes next, Duration ttl);

    /**
     * Replaces a value with one that is computed from it, atomically. If another write comes between, the function is
     * called again with the new entry. The change is never applied twice: after an {@link UnknownOutcomeException} it
     * was applied once or not at all. To retry safely, {@linkplain #update(String, String, Duration, Function) pass a
     * receipt key}.
     *
     * <p>The key keeps its lease, so its TTL continues to run. A key that is missing or has expired, also during the
     * call, is created without a TTL; for keys that must expire, use {@link #updateKeepingTtl(String, Duration,
     * Function)}.
     *
     * <p>After a conflict, the threads of this client take turns at the key, in the order of their arrival, but
     * listeners first. A function that blocks loses its turn, so the functions of several calls can still run at once.
     * A call that has lost a comparison or waits for its turn fails if none of this client's updates of the key has
     * succeeded for the {@linkplain QuorateBuilder#timeLimit timeout}, counted from the call's start at the earliest.
     * That failure {@linkplain QuorateException#mayPass may pass}.
     *
     * @param change gets the current entry, if any; runs on this thread, and may throw to leave the key as it is
     * @return the entry that was stored
     */
    default Entry update(String key, Function<Optional<Entry>, String> change) {
        Arguments.present(change, "function");
        return update(Arguments.key(key), now -> Arguments.utf8(change.apply(now), "result of the function"));
    }

    /** Like {@link #update(String, Function)}, for bytes. */
    Entry update(Bytes key, Function<Optional<Entry>, Bytes> change);

    /**
     * Like {@link #update(String, Function)}, but a key that this call creates gets a TTL. That of an existing key
     * continues to run, whereas {@code put} and {@code compareAndSet} with a TTL restart it.
     *
     * @param ttlIfNew the {@linkplain #put(String, String, Duration) TTL} of the key if this call creates it
     */
    default Entry updateKeepingTtl(String key, Duration ttlIfNew, Function<Optional<Entry>, String> change) {
        Arguments.present(change, "function");
        return updateKeepingTtl(
                Arguments.key(key), ttlIfNew, now -> Arguments.utf8(change.apply(now), "result of the function"));
    }

    /** Like {@link #updateKeepingTtl(String, Duration, Function)}, for bytes. */
    Entry updateKeepingTtl(Bytes key, Duration ttlIfNew, Function<Optional<Entry>, Bytes> change);

    /**
     * Like {@link #update(String, Function)}, but retries after a lost response, and is safe to call again. While the
     * receipt exists, a call with that receipt key changes nothing, does not run the function, and returns the entry
     * that the first call stored. An entry that is replayed from the receipt, also after a lost response, has 0 as its
     * create revision, version and lease.
     *
     * <p>The rules of {@link Txn#commitOnce(String, Duration)} apply, except that only a successful update writes the
     * receipt, and that the timeout starts again after each run of the function. The receipt contains a copy of the new
     * value. So the value counts twice towards the request size, and users who may read the receipt can see it.
     *
     * <p>If the function throws after it has already returned a value for a missing key, that value may still be
     * stored, together with the receipt. This needs a delayed request that arrives when the key is missing again.
     *
     * @param receipt a key that identifies this one change, such as {@code "receipts/" + requestId}
     * @param receiptTtl the TTL of the receipt, not of the updated key; must be longer than all retries
     */
    default Entry update(String key, String receipt, Duration receiptTtl, Function<Optional<Entry>, String> change) {
        Arguments.present(change, "function");
        return update(
                Arguments.key(key),
                Arguments.utf8(receipt, "receipt key"),
                receiptTtl,
                now -> Arguments.utf8(change.apply(now), "result of the function"));
    }

    /** Like {@link #update(String, String, Duration, Function)}, for bytes. */
    Entry update(Bytes key, Bytes receipt, Duration receiptTtl, Function<Optional<Entry>, Bytes> change);

    /**
     * Adds an amount, which may be negative, to a counter, and returns the new value. The value is decimal text, and a
     * missing key counts as 0. As with an {@linkplain #update(String, Function) update}, the key keeps its TTL, and the
     * amount is never added twice.
     *
     * <p>The waiting calls of this client with the same stored key and {@linkplain #fencedBy guard} share one write, so
     * a watch sees only their sum. Each gets its own result, and an interrupt fails only its own call. A call whose
     * write is in flight at the {@linkplain QuorateBuilder#timeLimit timeout} still waits for that write.
     *
     * @throws ArithmeticException if the counter would overflow a {@code long}; this amount is not added
     * @throws UnknownOutcomeException if the amount may have been added; a failed write fails all calls that share it
     * @throws QuorateException if the value is not a decimal {@code long}; it stays as it is
     */
    default long add(String key, long amount) {
        return add(Arguments.key(key), amount);
    }

    /** Like {@link #add(String, long)}, for bytes. */
    long add(Bytes key, long amount);

    /** Returns an empty transaction. */
    Txn txn();

    /** Like {@link #watch(String, long, Consumer)}, for the changes from now on. */
    default Subscription watch(String prefix, Consumer<List<Change>> listener) {
        return watch(prefix, 0, listener);
    }

    /** Like {@link #watch(String, Consumer)}, for bytes. */
    default Subscription watch(Bytes prefix, Consumer<List<Change>> listener) {
        return watch(prefix, 0, listener);
    }

    /**
     * Delivers each change of the keys with a prefix once and in order. It returns when the watcher exists, so every
     * later write is seen. The watch resumes after any outage and never skips a change: if the store has compacted one
     * that is still to be delivered, or was restored to an earlier state, {@link Subscription#ended} fails with
     * {@link CompactedException}.
     *
     * @param fromRevision first revision to deliver; 0 for the changes from now on
     * @param listener called once for each revision with all its changes, one call at a time, on the
     *     {@linkplain QuorateBuilder#executor executor}, and possibly before this method returns. It may block and call
     *     the store, which delays only this watch. If it throws, the watch ends with that cause
     */
    default Subscription watch(String prefix, long fromRevision, Consumer<List<Change>> listener) {
        return watch(Arguments.utf8(prefix, "prefix"), fromRevision, listener);
    }

    /** Like {@link #watch(String, long, Consumer)}, for bytes. */
    Subscription watch(Bytes prefix, long fromRevision, Consumer<List<Change>> listener);

    /** Like {@link #view(String, Consumer)}, without a listener. */
    default View view(String prefix) {
        return view(Arguments.utf8(prefix, "prefix"));
    }

    /** Like {@link #view(String)}, for bytes. */
    default View view(Bytes prefix) {
        return view(prefix, ListenerSubscription.NO_LISTENER);
    }

    /**
     * Lists the keys with a prefix, and then keeps a local copy of them current. After a compaction or a restore the
     * view lists again and delivers the difference, so it may omit intermediate values. The time limit applies to each
     * page of the first list.
     *
     * @param listener called with the changes that have led to the present {@linkplain View#snapshot snapshot}, which
     *     may be those of several revisions. The first call has the keys of the first list, even if there are none, and
     *     runs on this thread before this method returns. The view does not advance during a call. If the listener
     *     throws an exception, it gets the changes of that call again singly, so those before the failing one arrive
     *     twice. Each key that fails again is logged, and the view goes on. An {@link Error} ends the view. Otherwise
     *     the rules of a {@linkplain #watch(String, long, Consumer) watch} apply
     */
    default View view(String prefix, Consumer<List<Change>> listener) {
        return view(Arguments.utf8(prefix, "prefix"), listener);
    }

    /** Like {@link #view(String, Consumer)}, for bytes. */
    View view(Bytes prefix, Consumer<List<Change>> listener);

    /**
     * Like {@link #view(String, Consumer)}, but the listener also gets the snapshot and the previous values. If it
     * throws an exception, that is logged, and nothing is repeated.
     */
    default View follow(String prefix, Consumer<View.Update> listener) {
        return follow(Arguments.utf8(prefix, "prefix"), listener);
    }

    /** Like {@link #follow(String, Consumer)}, for bytes. */
    View follow(Bytes prefix, Consumer<View.Update> listener);

    /**
     * Reports whether this client can use the store, until the result is closed. Returns at once. Each subscription
     * probes the store with a small linearizable read, about once a second with the default TTL and up to ten times
     * with a short one. Without a subscription, the client sends no probe.
     *
     * <p>A loss is reported within half of the {@linkplain QuorateBuilder#ttl TTL}, and so before the outage ends a
     * {@link Hold}. With a TTL of 5 s or more, a pause of less than 2 s, such as an election, is no change. A long
     * pause of this JVM counts as an outage too. The state does not replace {@linkplain Hold#guard fencing}.
     *
     * <p>The listener gets one call for each outage, with the last failure before that call, even if the cause changes
     * later. The probes read one key of this namespace. If the store records denied requests, follow the connection
     * through a namespace that the user may read.
     *
     * @param listener called with the outcome of the first probe, which has 5 s at most, and then whenever
     *     {@link ConnectionState#connected} changes. It runs on the {@linkplain QuorateBuilder#executor executor}, one
     *     call at a time, and may block. If it throws an exception, that is logged. An {@link Error} ends the
     *     subscription
     */
    Subscription followConnection(Consumer<ConnectionState> listener);

    /**
     * Waits for a lock, through any outage. The callers of one client get it in the order of their arrival, and clients
     * take turns: each has at most one waiting key in the store. A client that loses that key or its lease enters the
     * queue again. An interrupt leaves no key behind.
     *
     * <p>Locks are not reentrant: two calls exclude each other, also on one thread. The keys are {@code NAME/LEASE}, so
     * {@code etcdctl lock} and Go's {@code concurrency.Mutex} share the queue. Unlike there, other keys under
     * {@code NAME/} block nothing, so the locks {@code a} and {@code a/b} are independent. An overwritten key counts
     * while the lease in its name exists. Each acquisition reads the other keys whose names there begin with a
     * hexadecimal digit, so thousands of them make it slow. Lists, views and deletions of a prefix include the keys of
     * locks, so a prefix such as {@code locks/} keeps them apart. {@link NamedLocks} has reentrant locks.
     *
     * <p>The release of a lock revokes its lease. A client that locks often grants its next leases in advance, and
     * revokes an unused one after at most 4 s.
     *
     * @throws QuorateException if the store refuses the key, as without permission or space
     * @throws IllegalStateException if this is closed, also during the wait
     */
    default Hold lock(String name) throws InterruptedException {
        return lock(Arguments.utf8(name, "name"));
    }

    /** Like {@link #lock(String)}, for bytes. */
    Hold lock(Bytes name) throws InterruptedException;

    /**
     * Like {@link #lock(String)}, but gives up after some time, and then leaves no key behind. However short the wait
     * is, the store gets 500 ms to grant a free lock, and a remote one gets 3 s from the first lock call on, to
     * connect. A call that gives up waits up to 500 ms more for the deletion of its key, which then continues in the
     * background. A wait for a turn behind other calls of this client counts towards the timeout, but not towards the
     * 500 ms or 3 s that the store gets to answer.
     *
     * @param wait zero or less not to wait for another holder or waiter. Such a call leaves the queue at once if it is
     *     not granted. It gives the store the {@linkplain QuorateBuilder#timeLimit time limit} to answer, and 2 s to
     *     delete its key
     * @return empty if the lock was not free in time, or the store has not answered within a wait that is shorter than
     *     the time limit
     * @throws QuorateException if the store has not answered within the time limit, or the call has waited for its turn
     *     for half of that before it has learned whether the lock is free
     */
    default Optional<Hold> tryLock(String name, Duration wait) throws InterruptedException {
        return tryLock(Arguments.utf8(name, "name"), wait);
    }

    /** Like {@link #tryLock(String, Duration)}, for bytes. */
    Optional<Hold> tryLock(Bytes name, Duration wait) throws InterruptedException;

    /**
     * Waits for a read lock. Any number of readers hold together, and {@link #lock(String)} with the same name is the
     * write lock, as is {@code etcdctl lock}. A reader waits for all earlier keys that are no readers, so no writer
     * starves. The writers of one client wait with one key, and take turns with the readers.
     *
     * <p>Read locks are not reentrant: a holder that asks for a second one waits behind any writer that waits for the
     * first. Nor can a hold be upgraded or downgraded. Each reader has a key {@code NAME/LEASE.read}, also while it
     * waits. Otherwise the rules of {@link #lock(String)} apply.
     */
    default Hold readLock(String name) throws InterruptedException {
        return readLock(Arguments.utf8(name, "name"));
    }

    /** Like {@link #readLock(String)}, for bytes. */
    Hold readLock(Bytes name) throws InterruptedException;

    /** Like {@link #readLock(String)}, but gives up as {@link #tryLock(String, Duration)} does. */
    default Optional<Hold> tryReadLock(String name, Duration wait) throws InterruptedException {
        return tryReadLock(Arguments.utf8(name, "name"), wait);
    }

    /** Like {@link #tryReadLock(String, Duration)}, for bytes. */
    Optional<Hold> tryReadLock(Bytes name, Duration wait) throws InterruptedException;

    /**
     * Waits for a permit of a semaphore. Each call counts, also on one thread. A permit waits until fewer permits
     * precede it than the smallest limit among them and itself, and for all earlier keys of locks and read locks with
     * that name. So the limit can change while the semaphore is in use: a lower one applies at once, and a higher one
     * when the permits with the former limit are closed. The callers of one client wait with up to {@code limit} keys
     * {@code NAME/LEASE.permit-LIMIT}. Otherwise the rules of {@link #lock(String)} apply.
     *
     * @param limit the number of permits, which is positive
     */
    default Hold permit(String name, int limit) throws InterruptedException {
        return permit(Arguments.utf8(name, "name"), limit);
    }

    /** Like {@link #permit(String, int)}, for bytes. */
    Hold permit(Bytes name, int limit) throws InterruptedException;

    /** Like {@link #permit(String, int)}, but gives up as {@link #tryLock(String, Duration)} does. */
    default Optional<Hold> tryPermit(String name, int limit, Duration wait) throws InterruptedException {
        return tryPermit(Arguments.utf8(name, "name"), limit, wait);
    }

    /** Like {@link #tryPermit(String, int, Duration)}, for bytes. */
    Optional<Hold> tryPermit(Bytes name, int limit, Duration wait) throws InterruptedException;

    /**
     * Creates a key that exists while its hold does, unless the key exists, also through another hold of this client.
     * Unlike a {@linkplain #register(String, String) registration}, a claim replaces nothing, and its loss is final.
     *
     * <p>Closing the hold deletes the key that this call has created, also if it was overwritten, but no later key of
     * that name. This client's {@linkplain #put(String, String) writes} keep the key's lease. Close the hold before the
     * store, because a {@link #close} by another thread leaves the key until its TTL has passed.
     *
     * @return empty if the key exists
     * @throws UnknownOutcomeException if the key may have been written; the client deletes it as soon as it can, and
     *     until then a retry is empty
     */
    default Optional<Hold> tryClaim(String key, String value) {
        return tryClaim(Arguments.key(key), Arguments.utf8(value, "value"));
    }

    /** Like {@link #tryClaim(String, String)}, for bytes. */
    Optional<Hold> tryClaim(Bytes key, Bytes value);

    /**
     * Returns the key of the holder of a lock, if it has one. Of several readers or permits, that is the oldest. Until
     * it is {@linkplain Hold#publish(String) changed}, the value names the holding process as {@code PID@HOST}. It is
     * empty for other clients, such as {@code etcdctl lock}. A holder that has died is named until its key expires.
     */
    default Optional<Entry> holder(String name) {
        return holder(Arguments.utf8(name, "name"));
    }

    /** Like {@link #holder(String)}, for bytes. */
    default Optional<Entry> holder(Bytes name) {
        return leader(name);
    }

    /**
     * Campaigns in an election until the result is closed, and runs a task on a new daemon thread in each term. Returns
     * at once. The keys are those of {@link #lock(String)} and of {@code etcdctl elect}.
     *
     * <p>If the leadership is lost, the thread is interrupted. A task that returns or throws gives up the leadership,
     * which is logged for each exception and for the first return. The next campaign begins after the task has ended
     * and after a short pause, so it never runs twice at a time.
     *
     * <p>Closing interrupts the task, and gives up the leadership when the task has ended. It waits for that for the
     * time limit at most. For the first half of that wait, or of the wait of {@link #close}, the interrupt aborts no
     * write that has the task's {@linkplain Hold#guard guard}, and the thread's flag is set again after it. So the task
     * can save its progress.
     *
     * <p>A task that still runs after that wait sees its hold as lost, but no successor begins before it has returned.
     * {@link Subscription#ended} fails if the store refuses the first campaign, or if an embedded member stops.
     *
     * @param value shown to observers of the election, such as the address of this process
     */
    default Subscription lead(String name, String value, LeaderTask task) {
        return lead(Arguments.utf8(name, "name"), Arguments.utf8(value, "value"), task);
    }

    /** Like {@link #lead(String, String, LeaderTask)}, for bytes. */
    Subscription lead(Bytes name, Bytes value, LeaderTask task);

    /**
     * Returns the key and the value of the leader of an election, if it has one. A leader that has died is named until
     * its key expires, so use the result to reach the leader, and {@link Hold#guard} to exclude others.
     */
    default Optional<Entry> leader(String name) {
        return leader(Arguments.utf8(name, "name"));
    }

    /** Like {@link #leader(String)}, for bytes. */
    Optional<Entry> leader(Bytes name);

    /**
     * Follows the {@linkplain #leader(String) leader} of an election through any outage, compaction or restore.
     *
     * @param listener called with the present leader, or with empty if there is none, and then whenever that or its
     *     value changes. It may miss a short term. Otherwise the rules of {@link #follow(String, Consumer)} apply
     */
    default Subscription followLeader(String name, Consumer<Optional<Entry>> listener) {
        return followLeader(Arguments.utf8(name, "name"), listener);
    }

    /** Like {@link #followLeader(String, Consumer)}, for bytes. */
    Subscription followLeader(Bytes name, Consumer<Optional<Entry>> listener);

    /**
     * Divides the shards 0 to {@code count - 1} among the live instances that call this, and runs a task on a new
     * daemon thread for each shard of this instance, until the result is closed. Returns at once. {@link ShardTask}
     * describes how a task starts and stops. The keys start with {@code NAME.shards/}, and one with the count stays for
     * good.
     *
     * <p>Once the instances stay the same, each shard has an owner, and their numbers of shards differ by at most one.
     * A join or a departure moves only as many shards as that needs. After a crash, they move when the
     * {@linkplain QuorateBuilder#ttl TTL} has passed.
     *
     * <p>Two counts never work at once. An instance with another count logs that it waits, for as long as a live
     * instance has the former count or one of its shards is held. Then the oldest waiting instance's count applies.
     *
     * <p>Closing stops all tasks at once, hands over each shard when its task has returned, and waits for that for the
     * time limit at most. {@link Subscription#ended} fails if the store refuses the instance's first key, or if an
     * embedded member stops.
     *
     * @throws IllegalArgumentException if the count is not between 1 and 1,024
     */
    Subscription shard(String name, int count, ShardTask task);

    /**
     * Returns each {@linkplain #shard shard} that has an owner, with that owner's key. Until it is
     * {@linkplain Hold#publish(String) changed}, the value names the process as {@code PID@HOST}. An owner that has
     * died is named until its key expires.
     */
    SortedMap<Integer, Entry> shardOwners(String name);

    /**
     * Stores a key that exists while this client lives, and returns when it is written. Closing the result deletes the
     * key; if the process dies, it goes after the {@linkplain QuorateBuilder#ttl TTL}. If the key expires in an outage
     * or is deleted, the client writes it again, with growing pauses of up to 1.6 s and without end. The client does
     * not give the key up in an outage, however long that lasts.
     *
     * <p>Only this call replaces an existing value, such as that of a crashed predecessor. If another client or a put
     * with a TTL overwrites the key, its value stays, also when this registration is closed, and this one returns when
     * the key is deleted. So of two registrations of one key the later one is visible, and the earlier one stands by.
     *
     * @throws QuorateException if the key is refused or not written within the time limit; nothing stays registered
     */
    default Subscription register(String key, String value) {
        return register(Arguments.key(key), Arguments.utf8(value, "value"));
    }

    /** Like {@link #register(String, String)}, for bytes. */
    Subscription register(Bytes key, Bytes value);

    /**
     * Like {@link #register(String, String)}, but the result can {@linkplain Registration#set(String) change the
     * value}.
     */
    default Registration registration(String key, String value) {
        return registration(Arguments.key(key), Arguments.utf8(value, "value"));
    }

    /** Like {@link #registration(String, String)}, for bytes. */
    Registration registration(Bytes key, Bytes value);

    /**
     * Returns the part of this store whose keys start with a prefix. The prefix is added to all keys and names, and
     * removed from all results. A namespace is cheap and need not be closed. Closing it ends only what was started
     * through it, except for calls of {@link #services}.
     *
     * @throws IllegalArgumentException if the prefix ends in a letter or a digit, because {@code tenant-1} would
     *     contain {@code tenant-12}
     */
    default Quorate namespace(String prefix) {
        Bytes bytes = Arguments.utf8(prefix, "prefix");
        if (prefix.matches("(?s).*[\\p{L}\\p{M}\\p{N}]")) {
            throw new IllegalArgumentException(
                    "a namespace that ends in a letter or a digit would contain each one with"
                            + " a longer name. End it with a separator such as /, or pass Bytes.utf8(prefix) to reach keys that are stored without one");
        }
        return namespace(bytes);
    }

    /** Like {@link #namespace(String)}, for bytes, which may end in anything. */
    Quorate namespace(Bytes prefix);

    /**
     * Returns this store with a hold's {@linkplain Hold#guard guard} on each {@code put}, {@code delete},
     * {@code deletePrefix}, {@code compareAndSet}, {@code add}, update and transaction that writes, also in its
     * namespaces. All other methods, including {@link #services}, behave as on this store. The result is cheap, and
     * closing it closes nothing. If this store is already fenced, a write needs both guards.
     *
     * <p>If the hold is lost or closed, such a call changes nothing, writes no receipt, and throws
     * {@link HoldLostException}, whatever its own conditions are. But an existing receipt answers first, and if an
     * earlier attempt of the call may have been applied, it throws {@link UnknownOutcomeException}. The guard counts as
     * one operation towards the store's {@code max-txn-ops}.
     *
     * @param hold of any namespace or client of the same cluster
     */
    Quorate fencedBy(Hold hold);

    /**
     * Returns all of etcd's API, asynchronous and in this namespace. Futures complete on the
     * {@linkplain QuorateBuilder#executor executor}, so their callbacks may block.
     *
     * <p>A remote client does not support {@code health()}, and retries a snapshot download or a range stream only
     * until the first chunk has arrived.
     *
     * <p>While an embedded member restarts, these calls fail at once with {@code UNAVAILABLE}. Watchers and election
     * observers that were created here end, and the listeners of {@code health()} are no longer called.
     */
    Services services();

    /**
     * Ends all subscriptions and waiters, gives up all holds and registrations, and then closes the connections, or
     * stops the member if the URL has started it. Leader tasks are interrupted first, and get half of the time limit to
     * return while all holds are still valid and all calls are still accepted. The key of a task that still runs then,
     * or of an open hold that another thread has acquired, stays until its TTL has passed, so that no successor
     * overlaps with that work. An unavailable store delays this {@linkplain Hold#close only briefly}. Later calls throw
     * {@link IllegalStateException}.
     *
     * <p>A listener can still be running when this returns. An embedded member that serves HTTP, to clients or to
     * peers, keeps the JVM from exiting until it is closed.
     *
     * <p>The network and timer threads end, so a servlet container can redeploy the application. Thread-local variables
     * can keep the old class loader in memory until the threads that called the client have ended. Even then, one old
     * class loader may remain.
     */
    @Override
    void close();
}
