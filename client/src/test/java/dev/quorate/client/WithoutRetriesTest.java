/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.model.PutRequest;
import dev.quorate.client.channel.Channel;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A client without retries, as that of the proxy. */
@Timeout(60)
class WithoutRetriesTest {
    @ParameterizedTest
    @CsvSource({"true, 3", "false, 1"})
    void repeatsOnlyWhatAConnectionHasRefused(boolean unprocessed, int attempts) {
        AtomicInteger started = new AtomicInteger();
        Object failing = Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Channel.class, Channel.Call.class},
                (self, method, arguments) -> {
                    if (method.getName().equals("renewals")) {
                        return self;
                    } else if (!method.getName().equals("start")) {
                        return true; // it is connected
                    }
                    started.incrementAndGet();
                    ((Channel.Listener) arguments[3])
                            .onEnd(new EtcdException(StatusCode.UNAVAILABLE, "going away"), unprocessed);
                    return self;
                });
        try (RemoteServices client = RemoteServices.create(
                List.of("a:1"),
                url -> (Channel) failing,
                RemoteSettings.defaults().withRetries(false))) {
            assertThatThrownBy(client.kv().put(PutRequest.of(Bytes.utf8("a"), Bytes.EMPTY))::get)
                    .hasMessageContaining("going away");
        }
        assertThat(started).hasValue(attempts);
    }
}
