/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Changes the TTL of a directory in one transaction.
 *
 * @param known the directory as it was read
 * @param value new value of its marker
 * @param ownLease lease of the TTL; 0 for none
 * @param lease {@code ownLease}, or that of a directory above
 * @param attached nodes below that move to the lease
 */
record UpdateDirectory(Level known, Bytes value, long ownLease, long lease, List<KeyValue> attached) {
    NodePath path() {
        return known.path();
    }

    TxnRequest request(Surroundings above) {
        Compare unchanged = Compare.number(
                path().marker(),
                CompareTarget.MOD,
                CompareResult.EQUAL,
                known.marker() == null ? 0 : known.marker().modRevision());
        List<RequestOp> update =
                List.of(Txns.put(path().marker(), value, lease), JournalEntry.put(Action.UPDATE, path(), true));
        return Txns.when(
                Txns.concat(Txns.concat(above.conditions(), List.of(unchanged)), LeaseMove.unchanged(attached)),
                Txns.concat(update, LeaseMove.moves(attached, lease)),
                List.of());
    }

    /** Returns the event; null if the directory or a node below was changed meanwhile. */
    @Nullable
    KeyEvent result(TxnResponse response) {
        if (!response.succeeded()) {
            return null;
        }
        long revision = response.header().revision();
        long created = known.marker() == null ? revision : known.directoryIndex();
        KeyValue marker = new KeyValue(path().marker(), created, revision, 1, value, ownLease);
        return new KeyEvent(
                Action.UPDATE,
                Nodes.directory(path(), marker, created, List.of()).changedAt(revision),
                Nodes.directory(path(), known.marker(), created, List.of()),
                revision);
    }
}
