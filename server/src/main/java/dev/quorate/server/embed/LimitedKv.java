/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.embed;

import dev.quorate.alarm.Quota;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.RangeStream;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.CompactionResponse;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.DeleteRangeResponse;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import dev.quorate.server.feature.space.HistoryLimit;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * Keys whose writes count for a limit of the history.
 *
 * @param kv the keys of the member
 */
record LimitedKv(Kv kv, HistoryLimit limit) implements Kv {
    /** Returns services that differ only in having these keys. */
    Services replaceIn(Services all) {
        InvocationHandler calls = (proxy, method, arguments) -> {
            try {
                return method.getName().equals("kv") ? this : method.invoke(all, arguments);
            } catch (InvocationTargetException e) {
                throw Objects.requireNonNullElse(e.getCause(), e);
            }
        };
        return (Services)
                Proxy.newProxyInstance(Services.class.getClassLoader(), new Class<?>[] {Services.class}, calls);
    }

    @Override
    public CompletableFuture<RangeResponse> range(RangeRequest request) {
        return kv.range(request);
    }

    @Override
    public CompletableFuture<RangeStream> rangeStream(RangeRequest request) {
        return kv.rangeStream(request);
    }

    @Override
    public CompletableFuture<PutResponse> put(PutRequest request) {
        return limit.admit(Quota.costOf(request), () -> kv.put(request));
    }

    @Override
    public CompletableFuture<DeleteRangeResponse> deleteRange(DeleteRangeRequest request) {
        return limit.admit(0, () -> kv.deleteRange(request));
    }

    @Override
    public CompletableFuture<TxnResponse> txn(TxnRequest request) {
        return limit.admit(Quota.costOf(request), () -> kv.txn(request));
    }

    @Override
    public CompletableFuture<CompactionResponse> compact(CompactionRequest request) {
        return kv.compact(request);
    }
}
