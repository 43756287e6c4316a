/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.cluster;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.message.MaintenanceMessages;
import dev.quorate.api.model.SnapshotResponse;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Snapshot that a member sends. Holds at most one part and the window of its stream in memory. */
final class RemoteSnapshot extends ClientCall.Listener<Bytes> implements SnapshotStream {
    /**
     * Part of the snapshot, or its end.
     *
     * @param part null at the end
     * @param status status of the ended call; null for a part
     */
    private record Received(@Nullable Bytes part, @Nullable Status status) {}

    /** Room for the requested part and the end of the call. */
    private final BlockingQueue<Received> received = new ArrayBlockingQueue<>(2);

    private final ClientCall<Bytes, Bytes> call;
    private final ResponseMemory memory;

    private RemoteSnapshot(Calls calls, ResponseMemory memory) {
        this.memory = memory;
        call = calls.stream("etcdserverpb.Maintenance/Snapshot", false, this);
    }

    /** Starts the call if the account has room for its window. The transport counts the parts that it takes. */
    static CompletableFuture<SnapshotStream> open(Calls calls, ResponseMemory memory) {
        if (!memory.tryReserve(Endpoints.WINDOW_BYTES)) {
            return CompletableFuture.failedFuture(EtcdError.REQUEST_TOO_MANY_REQUESTS.exception());
        }
        RemoteSnapshot snapshot = new RemoteSnapshot(calls, memory);
        snapshot.call.sendMessage(Bytes.EMPTY);
        snapshot.call.halfClose();
        return CompletableFuture.completedFuture(snapshot);
    }

    @Override
    public void onMessage(Bytes message) {
        received.add(new Received(message, null));
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
        memory.close();
        received.add(new Received(null, status));
    }

    @Override
    public @Nullable SnapshotResponse next() {
        call.request(1);
        try {
            Received next = received.take();
            Bytes part = next.part();
            if (part != null) {
                return MaintenanceMessages.snapshotResponse(new ProtoReader(part));
            }
            Status status = next.status();
            if (status != null && !status.isOk()) {
                throw Calls.failureOf(status);
            }
            return null;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new EtcdException(EtcdError.CONTEXT_CANCELED);
        }
    }

    @Override
    public void close() {
        call.cancel("canceled by the client", null);
        memory.close();
    }
}
