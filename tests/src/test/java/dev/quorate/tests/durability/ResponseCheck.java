/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.durability;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import dev.quorate.wire.etcdserverpb.DeleteRangeRequest;
import dev.quorate.wire.etcdserverpb.DeleteRangeResponse;
import dev.quorate.wire.etcdserverpb.LeaseRevokeRequest;
import dev.quorate.wire.etcdserverpb.LeaseRevokeResponse;
import dev.quorate.wire.etcdserverpb.RangeRequest;
import dev.quorate.wire.etcdserverpb.RangeResponse;
import dev.quorate.wire.etcdserverpb.RequestOp;
import dev.quorate.wire.etcdserverpb.ResponseOp;
import dev.quorate.wire.etcdserverpb.TxnRequest;
import dev.quorate.wire.etcdserverpb.TxnResponse;
import dev.quorate.wire.mvccpb.KeyValue;
import java.util.List;

/** Checks responses received before a crash against the history read from the server afterwards. */
final class ResponseCheck {
    private final History history;

    ResponseCheck(History history) {
        this.history = history;
    }

    void check(Message request, Message response) {
        if (response instanceof RangeResponse range) {
            RangeRequest rangeRequest = (RangeRequest) request;
            long revision = rangeRequest.getRevision() > 0
                    ? rangeRequest.getRevision()
                    : range.getHeader().getRevision();
            checkRange(rangeRequest, range, revision);
        } else if (response instanceof DeleteRangeResponse delete) {
            DeleteRangeRequest deleteRequest = (DeleteRangeRequest) request;
            checkDelete(
                    deleteRequest,
                    delete,
                    readRevision(request, response, delete.getHeader().getRevision()));
        } else if (response instanceof TxnResponse txn) {
            checkTxn((TxnRequest) request, txn);
        } else if (response instanceof LeaseRevokeResponse revoked) {
            long lease = ((LeaseRevokeRequest) request).getID();
            long revision = revoked.getHeader().getRevision();
            assertThat(history.attached(lease, revision))
                    .as("keys attached to lease %d after its revocation at revision %d", lease, revision)
                    .isEmpty();
        }
    }

    /** Returns the revision that a request has read: the one before its own if it created a revision. */
    private static long readRevision(Message request, Message response, long revision) {
        return ExpectedEvents.hasEffect(request, response) ? revision - 1 : revision;
    }

    private void checkRange(RangeRequest request, RangeResponse response, long revision) {
        List<KeyValue> all = history.range(request.getKey(), request.getRangeEnd(), revision);
        List<KeyValue> expected = request.getLimit() > 0 && request.getLimit() < all.size()
                ? all.subList(0, (int) request.getLimit())
                : all;
        assertThat(response.getKvsList())
                .as("range at revision %d: %s", revision, request)
                .isEqualTo(expected);
        assertThat(response.getCount())
                .as("count at revision %d: %s", revision, request)
                .isEqualTo(all.size());
    }

    private void checkDelete(DeleteRangeRequest request, DeleteRangeResponse response, long revision) {
        assertThat(response.getDeleted())
                .as("number of deleted keys after revision %d: %s", revision, request)
                .isEqualTo(history.range(request.getKey(), request.getRangeEnd(), revision)
                        .size());
    }

    private void checkTxn(TxnRequest request, TxnResponse response) {
        long revision = readRevision(request, response, response.getHeader().getRevision());
        assertThat(response.getSucceeded())
                .as("comparison at revision %d: %s", revision, request.getCompare(0))
                .isEqualTo(new ExpectedEvents(history).holds(request.getCompare(0), revision));
        List<RequestOp> branch = response.getSucceeded() ? request.getSuccessList() : request.getFailureList();
        assertThat(response.getResponsesCount()).isEqualTo(branch.size());
        for (int i = 0; i < branch.size(); i++) {
            ResponseOp op = response.getResponses(i);
            if (branch.get(i)
                    .hasRequestRange()) { // always the first operation of its branch, so it reads the state before the
                // transaction
                checkRange(branch.get(i).getRequestRange(), op.getResponseRange(), revision);
            } else if (branch.get(i).hasRequestDeleteRange()) {
                checkDelete(branch.get(i).getRequestDeleteRange(), op.getResponseDeleteRange(), revision);
            }
        }
    }
}
