/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.junit;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.TxnRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Chooses the writes whose responses are lost. Thread-safe. */
final class ResponseLosses {
    private final List<Bytes> prefixes = new ArrayList<>(); // one for each pending loss
    private int count;

    synchronized void add(Bytes prefix) {
        prefixes.add(prefix);
    }

    synchronized int count() {
        return count;
    }

    /** Called when a member has executed a request. Returns whether its response is lost. */
    synchronized boolean loses(@Nullable Object request) {
        for (int i = 0; i < prefixes.size(); i++) {
            if (writes(request, prefixes.get(i))) {
                prefixes.remove(i);
                count++;
                return true;
            }
        }
        return false;
    }

    private static boolean writes(@Nullable Object request, Bytes prefix) {
        if (request instanceof TxnRequest txn) {
            return Stream.concat(txn.success().stream(), txn.failure().stream()).anyMatch(op -> writes(op, prefix));
        } else if (request instanceof DeleteRangeRequest delete) {
            return delete.range().key().startsWith(prefix) || delete.range().contains(prefix);
        }
        return request instanceof PutRequest put && put.key().startsWith(prefix);
    }
}
