/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import java.util.ArrayList;
import java.util.List;

/**
 * Deletes a directory.
 *
 * @param known the directory as it was read
 * @param recursive whether to delete all nodes below it; otherwise it must be empty
 */
record DeleteDirectory(Level known, boolean recursive) implements Write {
    @Override
    public NodePath path() {
        return known.path();
    }

    @Override
    public TxnRequest request(Surroundings above) {
        List<Compare> conditions = new ArrayList<>(above.conditions());
        conditions.add(Txns.missing(path().file()));
        conditions.add(Compare.number(
                path().marker(),
                CompareTarget.CREATE,
                CompareResult.EQUAL,
                known.marker() == null ? 0 : known.directoryIndex()));
        if (!recursive) {
            conditions.add(Txns.empty(path().filesBelow()));
            conditions.add(Txns.empty(path().metadataBelow()));
        }
        List<RequestOp> delete = new ArrayList<>();
        if (recursive) {
            delete.add(DeleteRangeRequest.of(path().filesBelow()));
        }
        delete.add(DeleteRangeRequest.of(path().metadata()));
        delete.add(JournalEntry.put(Action.DELETE, path(), true));
        return Txns.when(conditions, Txns.concat(delete, above.parents()), List.of());
    }

    @Override
    public KeyEvent event(TxnResponse response, long revision) {
        return new KeyEvent(
                Action.DELETE,
                Node.deleted(path(), true, revision, known.directoryIndex()),
                Nodes.directory(path(), known.marker(), known.directoryIndex(), List.of()),
                revision);
    }

    @Override
    public Write next(Place place) {
        if (!place.node().isDirectory()) {
            throw place.notFound();
        }
        if (!recursive && !place.empty()) {
            throw place.failure(KeyError.DIRECTORY_NOT_EMPTY);
        }
        return new DeleteDirectory(place.node(), recursive);
    }
}
