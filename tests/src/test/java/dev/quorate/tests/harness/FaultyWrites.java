/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.harness;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Decides what happens to each transaction that writes, between the library and any store. */
public interface FaultyWrites {
    /** Returns the client's response. The store gets a copy of the transaction whenever {@code send} is called. */
    CompletableFuture<TxnResponse> apply(Supplier<CompletableFuture<TxnResponse>> send);

    /** Executes a transaction, and reports a timeout. */
    static CompletableFuture<TxnResponse> loseResponse(Supplier<CompletableFuture<TxnResponse>> send) {
        return send.get().thenCompose(lost -> CompletableFuture.failedFuture(EtcdError.TIMEOUT.exception()));
    }

    static Services around(Services real, FaultyWrites faults) {
        Kv kv = proxy(
                Kv.class,
                (self, method, arguments) -> arguments != null
                                && arguments[0] instanceof TxnRequest txn
                                && !txn.success().stream().allMatch(RangeRequest.class::isInstance)
                        ? faults.apply(() -> real.kv().txn(txn))
                        : method.invoke(real.kv(), arguments));
        return proxy(
                Services.class,
                (self, method, arguments) -> method.getName().equals("kv") ? kv : method.invoke(real, arguments));
    }

    /** Returns services whose lease grants fail for as long as {@code faults} returns an error. */
    static Services failingGrants(Services real, Supplier<Optional<EtcdError>> faults) {
        Leases leases = proxy(Leases.class, (self, method, arguments) -> {
            Optional<EtcdError> fault = method.getName().equals("grant") ? faults.get() : Optional.empty();
            return fault.isPresent()
                    ? CompletableFuture.failedFuture(fault.get().exception())
                    : method.invoke(real.leases(), arguments);
        });
        return proxy(
                Services.class,
                (self, method, arguments) ->
                        method.getName().equals("leases") ? leases : method.invoke(real, arguments));
    }

    private static <T> T proxy(Class<T> port, InvocationHandler calls) {
        return port.cast(Proxy.newProxyInstance(port.getClassLoader(), new Class<?>[] {port}, calls));
    }
}
