/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import java.util.List;

/**
 * Stores a file, whether or not it exists.
 *
 * @param ownLease lease of its TTL; 0 for none
 * @param besideDirectory whether a v3 client has stored both this file and keys below its path
 */
record SetFile(NodePath path, Content content, long ownLease, boolean besideDirectory) implements Write {
    @Override
    public TxnRequest request(Surroundings above) {
        long lease = ownLease == 0 ? above.lease() : ownLease;
        // The value occurs once, because each occurrence counts for the size limit of a request.
        RequestOp prepare = Txns.when(
                List.of(Txns.exists(path.file())),
                List.of(Txns.put(path.replacement(), Bytes.EMPTY, lease)),
                above.parents());
        List<RequestOp> store = content.refresh()
                ? List.of(prepare, Txns.touch(path.file(), lease), JournalEntry.ofFile(Action.SET, path, true))
                : List.of(prepare, Txns.put(path.file(), content.value(), lease));
        List<Compare> storable = content.refresh() || besideDirectory
                ? List.of(Txns.exists(path.file()))
                : List.of(Txns.missing(path.marker()), Txns.empty(path.filesBelow()));
        return Txns.when(Txns.concat(above.conditions(), storable), store, List.of());
    }

    @Override
    public KeyEvent event(TxnResponse response, long revision) {
        KeyValue previous = ((PutResponse) response.responses().get(1)).prevKv();
        if (previous == null) {
            return new KeyEvent(
                    Action.SET, Nodes.written(path, content.value(), ownLease, revision, revision), null, revision);
        }
        TxnResponse prepared = (TxnResponse) response.responses().get(0);
        KeyValue replaced = ((PutResponse) prepared.responses().get(0)).prevKv();
        Bytes value = content.refresh() ? previous.value() : content.value();
        return new KeyEvent(
                Action.SET,
                Nodes.written(path, value, ownLease, revision, revision),
                Nodes.file(previous, replaced == null ? 0 : replaced.modRevision()),
                revision);
    }

    @Override
    public Write next(Place place) {
        place.requireDirectoriesAbove();
        if (place.node().file() == null) {
            if (place.node().isDirectory()) {
                throw place.failure(KeyError.NOT_A_FILE);
            }
            if (content.refresh()) {
                throw place.notFound();
            }
        }
        return new SetFile(path, content, ownLease, place.node().isDirectory());
    }
}
