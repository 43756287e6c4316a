/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import dev.quorate.api.inbound.Kv;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.ResponseOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * State of a path and of its ancestor directories at one revision.
 *
 * @param above directories above, from the top, without the root
 * @param node the path itself
 * @param replaced revision of the last {@code set} that replaced the file; 0 for none
 * @param empty whether the directory has no children
 */
record Place(long revision, List<Level> above, Level node, long replaced, boolean empty) {
    /** Number of reads for each path. */
    private static final int READS = 3;

    static CompletableFuture<Place> read(Kv kv, NodePath path, boolean linearizable) {
        List<NodePath> above = path.ancestors();
        List<RequestOp> reads = new ArrayList<>();
        for (NodePath directory : above) {
            reads.add(Txns.get(directory.file(), linearizable));
            reads.add(Txns.get(directory.marker(), linearizable));
            reads.add(Txns.first(directory.filesBelow(), linearizable));
        }
        reads.add(Txns.get(path.file(), linearizable));
        reads.add(Txns.get(path.marker(), linearizable));
        reads.add(Txns.first(path.filesBelow(), linearizable));
        reads.add(Txns.get(path.replacement(), linearizable));
        reads.add(Txns.first(path.metadataBelow(), linearizable));
        return kv.txn(new TxnRequest(List.of(), reads, List.of())).thenApply(read -> of(path, above, read));
    }

    private static Place of(NodePath path, List<NodePath> above, TxnResponse read) {
        List<ResponseOp> responses = read.responses();
        List<Level> levels = new ArrayList<>();
        for (int i = 0; i < above.size(); i++) {
            levels.add(level(above.get(i), responses, i * READS));
        }
        int at = above.size() * READS;
        Level node = level(path, responses, at);
        KeyValue replaced = single(responses.get(at + READS));
        return new Place(
                read.header().revision(),
                levels,
                node,
                replaced == null ? 0 : replaced.modRevision(),
                node.firstBelow() == null && single(responses.get(at + READS + 1)) == null);
    }

    private static Level level(NodePath path, List<ResponseOp> responses, int at) {
        return new Level(path, single(responses.get(at)), single(responses.get(at + 1)), single(responses.get(at + 2)));
    }

    /** Returns the only key that a range response has; null if it has none. */
    static @Nullable KeyValue single(ResponseOp response) {
        RangeResponse range = (RangeResponse) response;
        return range.kvs().isEmpty() ? null : range.kvs().get(0);
    }

    NodePath path() {
        return node.path();
    }

    /** Fails if a part of the path above the node is a file. */
    void requireDirectoriesAbove() {
        for (Level level : above) {
            if (level.file() != null && !level.isDirectory()) {
                throw failure(KeyError.NOT_A_DIRECTORY, level.path());
            }
        }
    }

    /** Returns why there is no node: the first part of the path that does not exist, or that is a file. */
    KeyException notFound() {
        for (Level level : above) {
            if (!level.isDirectory()) {
                return failure(level.file() == null ? KeyError.KEY_NOT_FOUND : KeyError.NOT_A_DIRECTORY, level.path());
            }
        }
        return failure(KeyError.KEY_NOT_FOUND, path());
    }

    KeyException failure(KeyError error) {
        return failure(error, path());
    }

    private KeyException failure(KeyError error, NodePath reason) {
        return new KeyException(error, reason.isRoot() ? "" : reason.text(), revision);
    }

    /** Returns a read of the current revision, without any key. */
    static RangeRequest revisionOnly() {
        return RangeRequest.builder(KeyRange.single(NodePath.JOURNAL))
                .countOnly(true)
                .serializable(true)
                .build();
    }
}
