/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.recipe;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.SortOrder;
import dev.quorate.api.model.SortTarget;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.client.KvCalls;
import dev.quorate.ctl.client.Watcher;
import dev.quorate.ctl.io.ExitException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Keys below a name in the order of their creation, with one key of this process. */
final class KeyQueue {
    private final Client client;
    private final KvCalls kv;
    private final Bytes prefix;
    private final Bytes key;
    private final long lease;
    private long createRevision;
    private @Nullable Watcher watcher;
    private boolean canceled;

    KeyQueue(Client client, Bytes name, long lease) {
        this.client = client;
        this.kv = new KvCalls(client);
        this.prefix = name.concat(Bytes.utf8("/"));
        this.key = prefix.concat(Bytes.utf8(Long.toHexString(lease)));
        this.lease = lease;
    }

    Bytes key() {
        return key;
    }

    /**
     * Creates the key and waits until all older ones are deleted.
     *
     * @return revision at which the key was the oldest
     * @throws dev.quorate.api.error.EtcdException with {@code CANCELED} after {@link #cancel}
     */
    long enter(Bytes value) {
        Compare missing = Compare.number(key, CompareTarget.CREATE, CompareResult.EQUAL, 0);
        TxnResponse created = kv.txn(new TxnRequest(
                List.of(missing), List.of(PutRequest.of(key, value).withLease(lease)), List.of()));
        createRevision = created.header().revision();
        RangeRequest older = RangeRequest.builder(KeyRange.prefix(prefix))
                .sort(SortTarget.CREATE, SortOrder.DESCEND)
                .createRevisions(0, createRevision - 1)
                .limit(1)
                .build();
        for (RangeResponse found = kv.range(older); !found.kvs().isEmpty(); found = kv.range(older)) {
            awaitDeletion(found.kvs().get(0).key(), found.header().revision());
        }
        RangeResponse own = kv.range(RangeRequest.of(key));
        if (own.kvs().isEmpty()) {
            throw new ExitException(ExitException.FAILED, EtcdError.MUTEX_SESSION_EXPIRED.text());
        }
        checkNotCanceled();
        return own.header().revision();
    }

    private synchronized void checkNotCanceled() {
        if (canceled) {
            throw EtcdError.CONTEXT_CANCELED.exception();
        }
    }

    private void awaitDeletion(Bytes other, long revision) {
        Watcher events = new Watcher(
                client, WatchCreateRequest.of(KeyRange.single(other)).from(revision), false);
        synchronized (this) {
            checkNotCanceled();
            watcher = events;
        }
        while (true) {
            WatchResponse response = events.next();
            if (response.canceled()) {
                return; // the revision is compacted; the caller reads the keys again
            }
            for (Event event : response.events()) {
                if (event.type() == EventType.DELETE) {
                    events.close();
                    return;
                }
            }
        }
    }

    /** Ends the wait of {@link #enter}. Called by any thread. */
    void cancel() {
        Watcher waiting;
        synchronized (this) {
            canceled = true;
            waiting = watcher;
        }
        if (waiting != null) {
            waiting.close();
        }
    }

    /** Deletes the key, unless it belongs to a later owner. */
    void leave() {
        Compare own = Compare.number(key, CompareTarget.CREATE, CompareResult.EQUAL, createRevision);
        kv.txn(new TxnRequest(List.of(own), List.of(new DeleteRangeRequest(KeyRange.single(key), false)), List.of()));
    }
}
