/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.durability;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.quorate.wire.etcdserverpb.Compare;
import dev.quorate.wire.etcdserverpb.DeleteRangeRequest;
import dev.quorate.wire.etcdserverpb.DeleteRangeResponse;
import dev.quorate.wire.etcdserverpb.LeaseRevokeRequest;
import dev.quorate.wire.etcdserverpb.PutRequest;
import dev.quorate.wire.etcdserverpb.RequestOp;
import dev.quorate.wire.etcdserverpb.ResponseOp;
import dev.quorate.wire.etcdserverpb.TxnRequest;
import dev.quorate.wire.etcdserverpb.TxnResponse;
import dev.quorate.wire.mvccpb.Event;
import dev.quorate.wire.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.List;

/**
 * Computes the events that a request must cause. This is a second implementation of the key-value semantics,
 * independent of the server.
 */
final class ExpectedEvents {
    private final History history;

    ExpectedEvents(History history) {
        this.history = history;
    }

    /** Returns whether, according to its response, a request created a revision. */
    static boolean hasEffect(Message request, Message response) {
        if (response instanceof DeleteRangeResponse delete) {
            return delete.getDeleted() > 0;
        } else if (response instanceof TxnResponse txn) {
            return txn.getResponsesList().stream()
                    .anyMatch(op -> op.getResponseCase() == ResponseOp.ResponseCase.RESPONSE_PUT
                            || op.getResponseDeleteRange().getDeleted() > 0);
        }
        return request instanceof PutRequest;
    }

    /** Returns whether the events of a revision are those that a request causes. */
    boolean match(Message request, long revision) {
        List<Event> expected = of(request, revision);
        return !expected.isEmpty() && expected.equals(history.eventsAt(revision));
    }

    /** Returns the events of a request that creates the given revision. */
    List<Event> of(Message request, long revision) {
        List<Event> events = new ArrayList<>();
        if (request instanceof TxnRequest txn) {
            List<RequestOp> branch =
                    holds(txn.getCompare(0), revision - 1) ? txn.getSuccessList() : txn.getFailureList();
            for (RequestOp op : branch) {
                if (op.hasRequestPut()) {
                    add(op.getRequestPut(), revision, events);
                } else if (op.hasRequestDeleteRange()) {
                    add(op.getRequestDeleteRange(), revision, events);
                }
            }
        } else if (request instanceof PutRequest put) {
            add(put, revision, events);
        } else if (request instanceof DeleteRangeRequest delete) {
            add(delete, revision, events);
        } else if (request instanceof LeaseRevokeRequest revoke) {
            history.attached(revoke.getID(), revision - 1)
                    .forEach(live -> events.add(deletion(live.getKey(), revision)));
        }
        return events;
    }

    private void add(PutRequest put, long revision, List<Event> events) {
        KeyValue before = history.at(put.getKey(), revision - 1);
        events.add(Event.newBuilder()
                .setType(Event.EventType.PUT)
                .setKv(KeyValue.newBuilder()
                        .setKey(put.getKey())
                        .setValue(put.getValue())
                        .setLease(put.getLease())
                        .setModRevision(revision)
                        .setCreateRevision(before == null ? revision : before.getCreateRevision())
                        .setVersion(before == null ? 1 : before.getVersion() + 1))
                .build());
    }

    private void add(DeleteRangeRequest delete, long revision, List<Event> events) {
        history.range(delete.getKey(), delete.getRangeEnd(), revision - 1)
                .forEach(live -> events.add(deletion(live.getKey(), revision)));
    }

    private static Event deletion(ByteString key, long revision) {
        return Event.newBuilder()
                .setType(Event.EventType.DELETE)
                .setKv(KeyValue.newBuilder().setKey(key).setModRevision(revision))
                .build();
    }

    /**
     * Evaluates a comparison against the state at a revision. Supports only the three kinds that {@link Client} sends.
     */
    boolean holds(Compare compare, long revision) {
        KeyValue live = history.at(compare.getKey(), revision);
        KeyValue found = live == null ? KeyValue.getDefaultInstance() : live;
        return switch (compare.getTarget()) {
            case MOD -> found.getModRevision() < compare.getModRevision();
            case VERSION -> found.getVersion() > compare.getVersion();
            case CREATE -> found.getCreateRevision() == compare.getCreateRevision();
            default -> throw new IllegalArgumentException("unsupported comparison: " + compare);
        };
    }
}
