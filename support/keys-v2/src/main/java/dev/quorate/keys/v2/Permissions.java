/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.LosslessUtf8;
import dev.quorate.api.inbound.Delegate;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.EmptyOp;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Derives the permissions of a request from the keys that its transaction changes and that its result shows. Metadata
 * needs no permission, and neither does the check whether a part of the request's own path exists.
 */
record Permissions(Delegate caller) {
    boolean mayRead(KeyRange range) {
        return caller.permits(RangeRequest.of(range));
    }

    /** Fails with {@code PERMISSION_DENIED} if the user may not read a range. */
    CompletableFuture<?> requireRead(KeyRange range, boolean linearizable) {
        return caller.require(Txns.when(List.of(), List.of(RangeRequest.of(range)), List.of()), linearizable);
    }

    boolean permits(TxnRequest write) {
        return caller.permits(effectOf(write));
    }

    /** Fails with {@code PERMISSION_DENIED} if the user may not execute a transaction. */
    CompletableFuture<?> require(TxnRequest write) {
        return caller.require(effectOf(write), true);
    }

    /** Executes a transaction if the user may. */
    CompletableFuture<TxnResponse> execute(TxnRequest write) {
        return caller.txn(write, effectOf(write));
    }

    /** Removes the stored state of a file from the result of a write, unless the user may read the file. */
    KeyEvent visiblePart(KeyEvent event, boolean refresh) {
        Node before = event.prevNode();
        if (before == null || before.directory() || mayRead(KeyRange.single(LosslessUtf8.encode(before.key())))) {
            return event;
        }
        Node node = event.node();
        Bytes value = refresh ? null : node.value();
        return new KeyEvent(
                event.action(),
                new Node(
                        node.key(),
                        node.directory(),
                        value,
                        node.expiration(),
                        List.of(),
                        event.index(),
                        event.index()),
                new Node(before.key(), false, null, null, List.of(), 0, 0),
                event.index());
    }

    /** Returns a transaction that needs the same permissions in v3 as a write needs in v2. */
    static TxnRequest effectOf(TxnRequest write) {
        Effect effect = new Effect();
        effect.add(write);
        return effect.request();
    }

    /** Keys of users that a transaction can change, and those whose content it compares. */
    private static final class Effect {
        private final Set<KeyRange> written = new LinkedHashSet<>();
        private final Set<KeyRange> compared = new LinkedHashSet<>();
        private @Nullable JournalEntry entry;

        void add(RequestOp operation) {
            switch (operation) {
                case PutRequest put -> addPut(put);
                case DeleteRangeRequest delete
                when !NodePath.isMetadata(delete.range().key()) -> written.add(delete.range());
                case TxnRequest txn -> {
                    txn.compares().stream()
                            .filter(compare -> compare.target() != CompareTarget.VERSION) // existence
                            .map(Compare::range)
                            .filter(range -> !NodePath.isMetadata(range.key()))
                            .forEach(compared::add);
                    txn.success().forEach(this::add);
                    txn.failure().forEach(this::add);
                }
                case DeleteRangeRequest _, RangeRequest _, EmptyOp _ -> {}
            }
        }

        private void addPut(PutRequest put) {
            if (!NodePath.isMetadata(put.key())) {
                written.add(KeyRange.single(put.key()));
            } else if (put.key().equals(NodePath.JOURNAL)) {
                entry = JournalEntry.parse(LosslessUtf8.decode(put.value())).orElseThrow();
            } else if (!put.value().isEmpty()) { // the TTL of a directory, which deletes all keys below
                written.add(NodePath.of(NodePath.pathOfMetadata(LosslessUtf8.decode(put.key())))
                        .filesBelow());
            }
        }

        /** A directory has no key. Its path stands for it, unless it is deleted as a range. */
        TxnRequest request() {
            if (entry != null && entry.directory()) {
                NodePath directory = entry.path();
                if (entry.action() == Action.UPDATE) { // changes when the keys below are deleted
                    written.add(directory.filesBelow());
                    compared.clear(); // these only guard the move to another lease
                }
                if (entry.action() != Action.DELETE || written.isEmpty()) {
                    written.add(KeyRange.single(directory.file()));
                }
            }
            return Txns.when(
                    List.of(),
                    Txns.<RequestOp>concat(
                            written.stream().map(DeleteRangeRequest::of).toList(),
                            compared.stream().map(RangeRequest::of).toList()),
                    List.of());
        }
    }
}
