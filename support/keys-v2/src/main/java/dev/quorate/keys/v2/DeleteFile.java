/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import dev.quorate.api.model.DeleteRangeResponse;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.ResponseOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import java.util.List;

/**
 * Deletes a file. The directories above it remain, even if a v3 client has created the file without them.
 *
 * @param condition required state of the file
 * @param action {@link Action#DELETE} or {@link Action#COMPARE_AND_DELETE}
 * @param directories treatment of a directory at the path
 */
record DeleteFile(NodePath path, Condition condition, Action action, Directories directories) implements Write {
    /** Treatment of a directory. */
    enum Directories {
        /** Fail. */
        KEEP,
        /** Delete it if it has no children. */
        DELETE_EMPTY,
        /** Delete it and all below. */
        DELETE_ALL
    }

    @Override
    public TxnRequest request(Surroundings above) {
        List<RequestOp> delete = List.of(
                Txns.delete(path.file()), Txns.delete(path.replacement()), JournalEntry.put(action, path, false));
        return Txns.when(
                Txns.concat(above.conditions(), condition.compares(path.file())),
                Txns.concat(delete, above.parents()),
                List.of());
    }

    @Override
    public KeyEvent event(TxnResponse response, long revision) {
        KeyValue file = deleted(response.responses().get(0)).get(0);
        List<KeyValue> replaced = deleted(response.responses().get(1));
        Node before = Nodes.file(file, replaced.isEmpty() ? 0 : replaced.get(0).modRevision());
        return new KeyEvent(action, Node.deleted(path, false, revision, before.createdIndex()), before, revision);
    }

    private static List<KeyValue> deleted(ResponseOp response) {
        return ((DeleteRangeResponse) response).prevKvs();
    }

    @Override
    public Write next(Place place) {
        KeyValue file = place.node().file();
        if (file != null) {
            condition.check(file, place.revision());
            return this;
        }
        if (!place.node().isDirectory()) {
            throw place.notFound();
        }
        if (directories == Directories.KEEP) {
            throw place.failure(KeyError.NOT_A_FILE);
        }
        return new DeleteDirectory(place.node(), directories == Directories.DELETE_ALL).next(place);
    }
}
