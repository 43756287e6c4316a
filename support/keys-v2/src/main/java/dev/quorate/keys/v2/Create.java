/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import java.util.List;

/**
 * Creates a file or directory that does not exist.
 *
 * @param ownLease lease of its TTL; 0 for none
 * @param nowMillis current time, for the TTL of a directory
 */
record Create(NodePath path, Content content, long ownLease, long nowMillis) implements Write {
    @Override
    public TxnRequest request(Surroundings above) {
        List<RequestOp> store = List.of(put(above), JournalEntry.put(Action.CREATE, path, content.directory()));
        return Txns.when(
                Txns.concat(
                        above.conditions(),
                        List.of(Txns.missing(path.file()), Txns.missing(path.marker()), Txns.empty(path.filesBelow()))),
                Txns.concat(above.parents(), store),
                List.of());
    }

    private RequestOp put(Surroundings above) {
        return content.directory()
                ? MakeDirectory.mark(path, content, ownLease, above, nowMillis)
                : Txns.put(path.file(), content.value(), ownLease == 0 ? above.lease() : ownLease);
    }

    @Override
    public KeyEvent event(TxnResponse response, long revision) {
        Node node = content.directory()
                ? MakeDirectory.made(path, content, ownLease, revision, nowMillis)
                : Nodes.written(path, content.value(), ownLease, revision, revision);
        return new KeyEvent(Action.CREATE, node, null, revision);
    }

    @Override
    public Write next(Place place) {
        place.requireDirectoriesAbove();
        if (place.node().file() != null || place.node().isDirectory()) {
            throw place.failure(KeyError.KEY_EXISTS);
        }
        return this;
    }
}
