/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.v3;

import com.google.protobuf.ByteString;
import io.grpc.ClientCall;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Call without a response yet.
 *
 * @param call the call
 * @param result completes with the result
 */
public record PendingCall(ClientCall<ByteString, ByteString> call, CompletableFuture<StepResult> result) {
    /** Waits for the result. A timeout of 30 seconds is a result too. */
    public StepResult await() {
        try {
            return result.get(30, TimeUnit.SECONDS);
        } catch (TimeoutException e) {
            call.cancel("timed out", e);
            return StepResult.of("no response within 30 seconds");
        } catch (ExecutionException e) {
            throw new IllegalStateException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }
}
