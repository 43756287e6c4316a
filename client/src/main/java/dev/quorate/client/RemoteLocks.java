/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Locks;
import dev.quorate.api.model.LockRequest;
import dev.quorate.api.model.LockResponse;
import dev.quorate.api.model.UnlockRequest;
import dev.quorate.api.model.UnlockResponse;
import dev.quorate.api.rpc.LockMethods;
import java.util.concurrent.CompletableFuture;

/** Lock service of a remote cluster. */
record RemoteLocks(Calls calls) implements Locks {
    @Override
    public CompletableFuture<LockResponse> lock(Bytes name, long lease) {
        return calls.patient().call(LockMethods.LOCK, new LockRequest(name, lease));
    }

    @Override
    public CompletableFuture<UnlockResponse> unlock(Bytes key) {
        return calls.call(LockMethods.UNLOCK, new UnlockRequest(key));
    }
}
