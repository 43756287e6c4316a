/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.EventLoop;
import io.netty.channel.IoHandler;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.nio.NioIoHandler;
import java.lang.reflect.Proxy;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class LastingEventLoopTest {
    private final AtomicInteger selections = new AtomicInteger();

    @Test
    void runsTasksAfterAnErrorOfItsSelector() throws InterruptedException, ExecutionException, TimeoutException {
        IoHandlerFactory handlers =
                executor -> failingOnce(NioIoHandler.newFactory().newHandler(executor));
        EventLoop loop = new LastingEventLoop(work -> new Thread(work, "event-loop"), handlers);
        try {
            assertThat(loop.submit(loop::isShuttingDown).get(1, TimeUnit.MINUTES))
                    .isFalse();
            assertThat(selections).hasValueGreaterThan(1);
        } finally {
            assertThat(loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).await(1, TimeUnit.MINUTES))
                    .isTrue();
        }
    }

    private IoHandler failingOnce(IoHandler handler) {
        return (IoHandler) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {IoHandler.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("run") && selections.incrementAndGet() == 1) {
                        throw new OutOfMemoryError();
                    }
                    return method.invoke(handler, arguments);
                });
    }
}
