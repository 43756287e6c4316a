/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import java.util.List;
import java.util.Objects;

/**
 * Changes a file that exists, and keeps its created index.
 *
 * @param condition required state of the file
 * @param action {@link Action#UPDATE} or {@link Action#COMPARE_AND_SWAP}
 * @param ownLease lease of its TTL; 0 for none
 */
record ReplaceFile(NodePath path, Content content, Condition condition, Action action, long ownLease) implements Write {
    @Override
    public TxnRequest request(Surroundings above) {
        long lease = ownLease == 0 ? above.lease() : ownLease;
        List<RequestOp> replace = List.of(
                content.refresh() ? Txns.touch(path.file(), lease) : Txns.put(path.file(), content.value(), lease),
                Txns.get(path.replacement(), true),
                JournalEntry.ofFile(action, path, content.refresh()));
        return Txns.when(Txns.concat(above.conditions(), condition.compares(path.file())), replace, List.of());
    }

    @Override
    public KeyEvent event(TxnResponse response, long revision) {
        KeyValue previous =
                Objects.requireNonNull(((PutResponse) response.responses().get(0)).prevKv());
        KeyValue replaced = Place.single(response.responses().get(1));
        Node before = Nodes.file(previous, replaced == null ? 0 : replaced.modRevision());
        Bytes value = content.refresh() ? previous.value() : content.value();
        return new KeyEvent(
                action, Nodes.written(path, value, ownLease, revision, before.createdIndex()), before, revision);
    }

    @Override
    public Write next(Place place) {
        KeyValue file = place.node().file();
        if (file != null) {
            condition.check(file, place.revision());
            return this;
        }
        throw place.node().isDirectory() ? place.failure(KeyError.NOT_A_FILE) : place.notFound();
    }
}
