/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.overload;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Requests of one connection, from their first byte to their result. Confined to the thread of the generator. */
abstract class Exchanges extends ChannelInboundHandlerAdapter {
    private static final int RESULT_CHARACTERS_MAX = 80;

    final Group group;
    private final Runnable whenDone;

    /** Bytes that each open request has received, by stream. */
    private final Map<Integer, Long> responseBytes = new HashMap<>();

    Exchanges(Group group, Runnable whenDone) {
        this.group = group;
        this.whenDone = whenDone;
    }

    /** Called when the connection is established. */
    abstract void begin(ChannelHandlerContext context);

    /** Called for each decoded part of a response. */
    abstract void read(ChannelHandlerContext context, Object part) throws Exception;

    final void start(int stream) {
        responseBytes.put(stream, 0L);
        group.started();
    }

    final boolean isOpen(int stream) {
        return responseBytes.containsKey(stream);
    }

    final void send(ChannelHandlerContext context, ByteBuf bytes, boolean last) {
        int size = bytes.readableBytes();
        context.write(bytes).addListener(write -> {
            if (write.isSuccess()) {
                group.sent(size, last);
            }
        });
    }

    final void receive(int stream, int bytes) {
        Long earlier = responseBytes.get(stream);
        if (earlier != null) {
            responseBytes.put(stream, earlier + bytes);
            group.received(earlier, bytes);
        }
    }

    final void end(int stream, String result) {
        Long bytes = responseBytes.remove(stream);
        if (bytes != null) {
            String line = result.substring(0, Math.min(result.length(), RESULT_CHARACTERS_MAX));
            group.ended(line.replaceAll("\\s", " ").strip(), bytes);
            if (responseBytes.isEmpty()) {
                whenDone.run();
            }
        }
    }

    @Override
    public final void channelActive(ChannelHandlerContext context) {
        group.connected();
        begin(context);
        context.flush();
    }

    @Override
    public final void channelRead(ChannelHandlerContext context, Object part) throws Exception {
        try {
            read(context, part);
        } finally {
            ReferenceCountUtil.release(part);
        }
    }

    @Override
    public final void channelInactive(ChannelHandlerContext context) {
        group.disconnected();
        endAll("closed");
    }

    @Override
    public final void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        endAll(cause instanceof IOException ? "closed" : cause.toString());
        context.close();
    }

    private void endAll(String result) {
        List.copyOf(responseBytes.keySet()).forEach(stream -> end(stream, result));
    }
}
