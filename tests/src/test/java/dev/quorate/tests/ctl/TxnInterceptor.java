/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.platform.StallDetector;
import dev.quorate.api.transport.ApiTransport;
import dev.quorate.api.transport.ListenerSettings;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.ServiceLoader;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Client port of a member at which a test handles the transactions. All other calls reach the member. */
final class TxnInterceptor implements AutoCloseable {
    private final ApiTransport.Running port;

    TxnInterceptor(Services member, Function<TxnRequest, CompletableFuture<TxnResponse>> handler) throws IOException {
        Kv kv = proxy(Kv.class, (self, method, arguments) -> switch (method.getName()) {
            case "within" -> self;
            case "txn" -> handler.apply((TxnRequest) arguments[0]);
            default -> method.invoke(member.kv(), arguments);
        });
        Services services = proxy(Services.class, (self, method, arguments) -> switch (method.getName()) {
            case "as", "asStream" -> self;
            case "kv" -> kv;
            default -> method.invoke(member, arguments);
        });
        ListenerSettings settings =
                new ListenerSettings(List.of("http://127.0.0.1:0"), 1 << 20, 100, 1_000_000, 1L << 50, 1L << 40);
        port = ServiceLoader.load(ApiTransport.class)
                .findFirst()
                .orElseThrow()
                .prepare(services, settings, Metrics.NONE, fault -> {}, StallDetector.NONE);
        port.listen();
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    String endpoint() {
        return port.clientUrls().get(0);
    }

    @Override
    public void close() {
        port.close();
    }
}
