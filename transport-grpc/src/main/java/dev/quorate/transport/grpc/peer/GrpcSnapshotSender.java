/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.peer;

import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageBytes;
import dev.quorate.raft.spi.PeerTransport.SnapshotState;
import dev.quorate.raft.spi.PeerUrl;
import dev.quorate.transport.peer.SnapshotSender;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.zip.CRC32C;

/** Sends a snapshot by a gRPC call with a connection of its own: the message, the content, length and checksum. */
final class GrpcSnapshotSender extends SnapshotSender {
    private static final long RESOLVE_SECONDS_MAX = 10;

    private final GrpcPeer peer;
    private final List<PeerUrl> urls;
    private final PeerContext context;

    GrpcSnapshotSender(Message message, SnapshotState state, GrpcPeer peer, PeerContext context) {
        super(message, state, peer);
        this.peer = peer;
        this.urls = peer.urls();
        this.context = context;
    }

    @Override
    protected void send(Message snapshot, InputStream content) throws IOException, InterruptedException {
        try (SnapshotCall call = connect()) {
            ProtoWriter header = new ProtoWriter(1024);
            int mark = header.begin(ProtoFields.SNAPSHOT_MESSAGE);
            MessageBytes.write(header, snapshot);
            call.send(EncodedMessage.of(header.end(mark)));
            CRC32C crc = new CRC32C();
            long length = copy(content, chunk -> {
                crc.update(chunk.sharedArray(), chunk.sharedOffset(), chunk.length());
                ProtoWriter prefix = new ProtoWriter(8);
                prefix.raw(ProtoFields.SNAPSHOT_DATA << 3 | ProtoFields.WIRE_BYTES)
                        .raw(chunk.length());
                call.send(new EncodedMessage(List.of(prefix.toBytes(), chunk)));
            });
            ProtoWriter end = new ProtoWriter(32);
            int endMark = end.begin(ProtoFields.SNAPSHOT_END);
            call.send(EncodedMessage.of(end.varint(ProtoFields.SNAPSHOT_END_LENGTH, length)
                    .varint(ProtoFields.SNAPSHOT_END_CRC, crc.getValue())
                    .end(endMark)));
            call.finish();
        }
    }

    /** Opens the call at the first address where the member accepts it. */
    private SnapshotCall connect() throws IOException, InterruptedException {
        IOException last = new IOException("cannot resolve " + urls);
        for (ResolvedAddress address : resolve()) {
            SnapshotCall call = new SnapshotCall(address, peer, context);
            try {
                call.open();
                return call;
            } catch (IOException e) {
                last = e;
                call.close();
            } catch (InterruptedException e) {
                call.close();
                throw e;
            }
        }
        throw last;
    }

    private List<ResolvedAddress> resolve() throws IOException, InterruptedException {
        try {
            return context.channels().resolveAll(urls).get(RESOLVE_SECONDS_MAX, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException("cannot resolve " + urls, e);
        }
    }
}
