/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.rpc;

import static dev.quorate.api.rpc.Method.NOT_IDEMPOTENT;

import dev.quorate.api.message.LockMessages;
import dev.quorate.api.model.LockRequest;
import dev.quorate.api.model.LockResponse;
import dev.quorate.api.model.UnlockRequest;
import dev.quorate.api.model.UnlockResponse;
import dev.quorate.api.rpc.Method.Codec;
import org.apiguardian.api.API;

/** The RPCs of {@code v3lockpb.Lock}. */
@API(status = API.Status.INTERNAL)
public final class LockMethods {

    public static final Method<LockRequest, LockResponse> LOCK = Method.unary(
            "v3lockpb.Lock/Lock",
            "/v3/lock/lock",
            NOT_IDEMPOTENT,
            new Codec<>(LockMessages::lockRequest, LockMessages::write),
            new Codec<>(LockMessages::lockResponse, LockMessages::write));

    public static final Method<UnlockRequest, UnlockResponse> UNLOCK = Method.unary(
            "v3lockpb.Lock/Unlock",
            "/v3/lock/unlock",
            NOT_IDEMPOTENT,
            new Codec<>(LockMessages::unlockRequest, LockMessages::write),
            new Codec<>(LockMessages::unlockResponse, LockMessages::write));

    private LockMethods() {}
}
