/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.audit;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Locks;
import dev.quorate.api.model.LockResponse;
import dev.quorate.api.model.UnlockResponse;
import dev.quorate.api.rpc.LockMethods;
import java.util.concurrent.CompletableFuture;

/** Lock service that records calls. */
record AuditedLocks(Locks locks, CallAudit audit) implements Locks {

    @Override
    public CompletableFuture<LockResponse> lock(Bytes name, long lease) {
        return audit.change(Subject.ofKey(LockMethods.LOCK, name), locks.lock(name, lease), LockResponse::header);
    }

    @Override
    public CompletableFuture<UnlockResponse> unlock(Bytes key) {
        return audit.change(Subject.ofKey(LockMethods.UNLOCK, key), locks.unlock(key), UnlockResponse::header);
    }
}
