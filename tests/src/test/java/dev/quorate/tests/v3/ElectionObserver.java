/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.v3;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.quorate.wire.v3electionpb.LeaderRequest;
import dev.quorate.wire.v3electionpb.LeaderResponse;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Client that observes an election. */
final class ElectionObserver {
    private static final long WAIT_MILLIS = TimeUnit.SECONDS.toMillis(30);

    private final ClientCall<ByteString, ByteString> call;
    private final List<LeaderResponse> leaders = new ArrayList<>(); // guarded by this, like all fields below
    private @Nullable Status end;

    ElectionObserver(Connection connection, ByteString name) {
        call = connection.start(Call.OBSERVE, List.of(), new Connection.Listener() {
            @Override
            public void onMessage(ByteString message) {
                onLeader(message);
            }

            @Override
            public void onClose(Status status, Metadata trailers) {
                onClosed(status);
            }
        });
        call.sendMessage(LeaderRequest.newBuilder().setName(name).build().toByteString());
        call.halfClose();
    }

    private synchronized void onLeader(ByteString message) {
        try {
            leaders.add(LeaderResponse.parseFrom(message));
        } catch (InvalidProtocolBufferException e) {
            end = Status.INTERNAL.withDescription("malformed message: " + e.getMessage());
        }
        notifyAll();
    }

    private synchronized void onClosed(Status status) {
        end = status;
        notifyAll();
    }

    /**
     * Waits until a leader with at least the given revision was received, and returns all leaders since the last call.
     */
    synchronized StepResult awaitRevision(long modRevision) {
        long start = System.nanoTime();
        try {
            while (end == null && (leaders.isEmpty() || last().getKv().getModRevision() < modRevision)) {
                long left = WAIT_MILLIS - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
                if (left <= 0) {
                    break;
                }
                wait(left);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
        StringBuilder text = new StringBuilder();
        leaders.forEach(leader -> text.append("- ").append(ResponseFormat.text(ResponseFormat.withoutIds(leader))));
        leaders.clear();
        Status status = end;
        return StepResult.of(text + (status == null ? "" : ResponseFormat.error(status)));
    }

    private LeaderResponse last() {
        return leaders.getLast();
    }

    void cancel() {
        call.cancel("canceled by the test", null);
    }
}
