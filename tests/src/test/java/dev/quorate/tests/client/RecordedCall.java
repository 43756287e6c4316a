/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.tests.client.Results.get;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.rpc.Method;
import dev.quorate.api.text.FailureText;
import dev.quorate.client.channel.CallOptions;
import dev.quorate.client.channel.Channel;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.jspecify.annotations.Nullable;

/** A call on a channel, with all that its listener has received. */
final class RecordedCall {
    final BlockingQueue<Bytes> responses = new LinkedBlockingQueue<>();
    final CompletableFuture<End> end = new CompletableFuture<>();
    final Channel.Call call;

    record End(StatusCode code, String text, boolean unprocessed) {}

    RecordedCall(Channel channel, Method<?, ?> method, Map<String, String> metadata, Duration limit, Bytes request) {
        CallOptions options = new CallOptions(metadata, limit.toNanos(), ResponseMemory.UNLIMITED);
        call = channel.start(method, options, request, new Channel.Listener() {
            @Override
            public void onResponse(Bytes response) {
                responses.add(response);
            }

            @Override
            public void onEnd(@Nullable EtcdException failure, boolean unprocessed) {
                end.complete(
                        failure == null
                                ? new End(StatusCode.OK, "", unprocessed)
                                : new End(failure.code(), FailureText.of(failure), unprocessed));
            }
        });
    }

    void endsWith(StatusCode code) {
        assertThat(get(end).code()).as("%s", get(end)).isEqualTo(code);
    }

    void endsUnprocessed(StatusCode code) {
        endsWith(code);
        assertThat(get(end).unprocessed()).as("%s", get(end)).isTrue();
    }

    void endsMaybeProcessed(StatusCode code) {
        endsWith(code);
        assertThat(get(end).unprocessed()).as("%s", get(end)).isFalse();
    }
}
