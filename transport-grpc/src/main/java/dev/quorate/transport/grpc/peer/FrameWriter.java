/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.peer;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageBytes;
import dev.quorate.transport.peer.EntryBlock;
import dev.quorate.transport.peer.OutboundMessage;
import dev.quorate.transport.peer.PeerQueue;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the queued messages of a peer as frames. A message that is too long for one frame is split into parts, one
 * per frame. Urgent messages such as heartbeats are put before each part, so that they wait for one frame at most.
 *
 * <p>Each stream needs its own writer, because the parts of a message must use the same stream. Confined to the event
 * loop.
 */
final class FrameWriter {
    /** A frame is sent when it has this length. */
    static final int FRAME_BYTES = 256 << 10;

    /** Longer messages are split into parts of this length. */
    static final int PART_BYTES = FRAME_BYTES;

    /** Entries of this length are sent from their shared buffer, shorter ones are copied into the frame. */
    private static final int SHARED_BYTES_MIN = 2 << 10;

    private static final int ENTRIES_TAG = 7 << 3 | 2; // of raftpb.Message

    /** Entries are fields of the Raft message: preceded by the tag and their length. */
    static final EntryBlock.Framing FRAMING = new EntryBlock.Framing() {
        @Override
        public int prefixBytes(int entryBytes) {
            return 1 + ProtoWriter.varintSize(entryBytes);
        }

        @Override
        public void writePrefix(ProtoWriter writer, int entryBytes) {
            writer.raw(ENTRIES_TAG).raw(entryBytes);
        }
    };

    private final PeerQueue urgent;
    private final PeerQueue bulk;
    private @Nullable Bytes splitHead; // fields of the message that is being sent in parts, without its entries
    private Bytes splitEntries = Bytes.EMPTY;
    private int splitPosition; // number of bytes sent, over both
    private final List<Bytes> chunks = new ArrayList<>();
    private int chunkBytes;
    private ProtoWriter lastChunk = new ProtoWriter();

    FrameWriter(PeerQueue urgent, PeerQueue bulk) {
        this.urgent = urgent;
        this.bulk = bulk;
    }

    /** Returns whether a message is too long for one frame. */
    static boolean isSplit(OutboundMessage message) {
        return message.size() > PART_BYTES;
    }

    /** Encodes all fields except for the entries. */
    private static Bytes head(OutboundMessage outbound) {
        Message message = outbound.message();
        ProtoWriter writer = new ProtoWriter(64);
        MessageBytes.write(
                writer,
                outbound.entries() == null
                        ? message
                        : message.toBuilder().entries(List.of()).build());
        return writer.toBytes();
    }

    private static Bytes entries(OutboundMessage outbound) {
        EntryBlock entries = outbound.entries();
        return entries == null ? Bytes.EMPTY : entries.bytes();
    }

    /** Adds a ping to the next frame. */
    void ping(long number) {
        lastChunk.varint(ProtoFields.FRAME_PING, number);
    }

    /** Adds the answer to a ping to the next frame. */
    void pong(long number, long clockMillis) {
        lastChunk.varint(ProtoFields.FRAME_PONG, number).varint(ProtoFields.FRAME_CLOCK_MILLIS, clockMillis);
    }

    /** Returns the next frame with queued messages; null if there is nothing to send. */
    @Nullable
    EncodedMessage next() {
        boolean full = false;
        while (!full && chunkBytes + lastChunk.size() < FRAME_BYTES) {
            OutboundMessage next = urgent.poll();
            if (next == null && splitHead == null) {
                next = bulk.poll();
            }
            if (next != null && !isSplit(next)) {
                addMessage(next);
            } else if (next != null) {
                splitHead = head(next);
                splitEntries = entries(next);
                splitPosition = 0;
            } else if (splitHead != null) {
                addPart(splitHead);
                full = true;
            } else {
                break;
            }
        }
        return finish();
    }

    private void addMessage(OutboundMessage message) {
        Bytes head = head(message);
        Bytes entries = entries(message);
        lastChunk
                .raw(ProtoFields.FRAME_MESSAGES << 3 | ProtoFields.WIRE_BYTES)
                .raw(head.length() + entries.length())
                .rawBytes(head);
        add(entries);
    }

    private void addPart(Bytes head) {
        int length = Math.addExact(head.length(), splitEntries.length());
        int end = Math.min(length, splitPosition + PART_BYTES);
        boolean last = end == length;
        if (last) {
            lastChunk.bool(ProtoFields.FRAME_LAST_PART, true);
        }
        lastChunk.raw(ProtoFields.FRAME_PART << 3 | ProtoFields.WIRE_BYTES).raw(end - splitPosition);
        int headLength = head.length();
        if (splitPosition < headLength) {
            add(head.slice(splitPosition, Math.min(end, headLength)));
        }
        if (end > headLength) {
            add(splitEntries.slice(Math.max(splitPosition, headLength) - headLength, end - headLength));
        }
        splitPosition = end;
        if (last) {
            splitHead = null;
            splitEntries = Bytes.EMPTY;
        }
    }

    private void add(Bytes bytes) {
        if (bytes.length() < SHARED_BYTES_MIN) {
            lastChunk.rawBytes(bytes);
        } else {
            finishChunk();
            chunks.add(bytes);
            chunkBytes += bytes.length();
        }
    }

    private void finishChunk() {
        if (lastChunk.size() > 0) {
            chunks.add(lastChunk.toBytes());
            chunkBytes += lastChunk.size();
            lastChunk = new ProtoWriter();
        }
    }

    /** Returns a frame with what was added so far, without further messages; null if there is nothing. */
    @Nullable
    EncodedMessage finish() {
        finishChunk();
        if (chunks.isEmpty()) {
            return null;
        }
        EncodedMessage frame = new EncodedMessage(List.copyOf(chunks));
        chunks.clear();
        chunkBytes = 0;
        return frame;
    }
}
