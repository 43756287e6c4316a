/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.DeleteRangeResponse;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Creates a directory, also in place of a file.
 *
 * @param content its TTL
 * @param ownLease lease of the TTL; 0 for none
 * @param nowMillis current time
 */
record MakeDirectory(NodePath path, Content content, long ownLease, long nowMillis) implements Write {
    /** Returns the operation that marks a path as a directory. */
    static PutRequest mark(NodePath path, Content content, long ownLease, Surroundings above, long nowMillis) {
        return ownLease == 0
                ? Txns.put(path.marker(), Bytes.EMPTY, above.lease())
                : Txns.put(path.marker(), ttl(content, nowMillis), ownLease);
    }

    private static Bytes ttl(Content content, long nowMillis) {
        return DirectoryTtl.encode(content.ttlSeconds() == null ? 0 : content.ttlSeconds(), nowMillis);
    }

    /** Returns a directory that was just created. */
    static Node made(NodePath path, Content content, long ownLease, long revision, long nowMillis) {
        Bytes value = ownLease == 0 ? Bytes.EMPTY : ttl(content, nowMillis);
        KeyValue marker = new KeyValue(path.marker(), revision, revision, 1, value, ownLease);
        return Nodes.directory(path, marker, revision, List.of());
    }

    @Override
    public TxnRequest request(Surroundings above) {
        List<RequestOp> make =
                List.of(mark(path, content, ownLease, above, nowMillis), JournalEntry.put(Action.SET, path, true));
        List<RequestOp> replace = Txns.concat(List.of(Txns.delete(path.file()), Txns.delete(path.replacement())), make);
        return Txns.replaceOrCreate(path, above, replace, make);
    }

    @Override
    public @Nullable KeyEvent event(TxnResponse response, long revision) {
        TxnResponse made = (TxnResponse) response.responses().get(0);
        Node before = null;
        if (made.succeeded()) {
            KeyValue file =
                    ((DeleteRangeResponse) made.responses().get(0)).prevKvs().get(0);
            List<KeyValue> replaced = ((DeleteRangeResponse) made.responses().get(1)).prevKvs();
            before = Nodes.file(file, replaced.isEmpty() ? 0 : replaced.get(0).modRevision());
        } else if (!((TxnResponse) made.responses().get(0)).succeeded()) {
            return null;
        }
        return new KeyEvent(Action.SET, made(path, content, ownLease, revision, nowMillis), before, revision);
    }

    @Override
    public Write next(Place place) {
        place.requireDirectoriesAbove();
        if (place.node().file() == null && place.node().isDirectory()) {
            throw place.failure(KeyError.NOT_A_FILE);
        }
        return this;
    }
}
