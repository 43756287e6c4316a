/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.rpc.Method;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.Http2Exception;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;

/**
 * HTTP/2 server on loopback that sends only the frames that a test asks for, apart from settings, acknowledgements and
 * flow control. It ignores the windows of the client. Thread-safe.
 */
final class ScriptedServer implements AutoCloseable {
    static final int STREAMS_MAX = 3;
    static final int INITIAL_WINDOW = 4;
    static final int INTERNAL_ERROR = 2;
    static final int REFUSED_STREAM = 7;

    private static final int DATA = 0;
    private static final int HEADERS = 1;
    private static final int RST_STREAM = 3;
    private static final int SETTINGS = 4;
    private static final int PING = 6;
    private static final int GOAWAY = 7;
    private static final int WINDOW_UPDATE = 8;
    private static final int CONTINUATION = 9;
    private static final int END_STREAM = 1;
    private static final int ACK = 1;
    private static final int END_HEADERS = 4;
    private static final int FRAME_BYTES = 16384;

    final List<Connection> connections = new CopyOnWriteArrayList<>();
    /** Streams in the order of their headers, without the health checks that a client's timers start at any time. */
    final BlockingQueue<Stream> streams = new LinkedBlockingQueue<>();
    /** Largest number of streams that were open on one connection. */
    final AtomicInteger streamsPeak = new AtomicInteger();

    private final ServerSocket listener = new ServerSocket();
    private final Map<Integer, Integer> settings = new ConcurrentHashMap<>();
    private volatile BiConsumer<Stream, Bytes> script = (stream, request) -> {};
    private volatile boolean silent;

    ScriptedServer() throws IOException {
        listener.setReceiveBufferSize(1 << 16);
        listener.bind(new InetSocketAddress(InetAddress.getAllByName("127.0.0.1")[0], 0));
        start(() -> {
            while (true) {
                Connection connection = new Connection(listener.accept());
                connections.add(connection);
                if (listener.isClosed()) {
                    connection.close();
                } else if (!silent) {
                    start(connection::read);
                }
            }
        });
    }

    private interface Work {
        void run() throws IOException, Http2Exception;
    }

    /** Runs work until its socket is closed. */
    private static void start(Work work) {
        Thread thread = new Thread(
                new FutureTask<>(() -> {
                    work.run();
                    return true;
                }),
                "scripted-server");
        thread.setDaemon(true);
        thread.start();
    }

    String endpoint() {
        return "127.0.0.1:" + listener.getLocalPort();
    }

    void set(int setting, int value) {
        settings.put(setting, value);
    }

    /** Accepts later connections and never speaks, as a frozen process does. */
    void fallSilent() {
        silent = true;
    }

    /** Refuses later connections, and keeps the open ones. */
    void refuseConnections() throws IOException {
        listener.close();
    }

    /** Sets the receiver of all requests. It runs on the thread that reads their connection. */
    void onRequest(BiConsumer<Stream, Bytes> receiver) {
        script = receiver;
    }

    @Override
    public void close() throws IOException {
        listener.close();
        connections.forEach(Connection::close);
    }

    private static byte[] number(int value) {
        return ByteBuffer.allocate(4).putInt(value).array();
    }

    final class Connection {
        /** Completes when either side has closed the connection. */
        final CompletableFuture<Boolean> closed = new CompletableFuture<>();

        private final Socket socket;
        private final Map<Integer, Stream> open = new ConcurrentHashMap<>();
        private final DefaultHttp2HeadersDecoder decoder = new DefaultHttp2HeadersDecoder(true, 1 << 20);
        private final ByteArrayOutputStream block = new ByteArrayOutputStream();
        private volatile boolean reads = true;
        private volatile boolean mute;

        Connection(Socket socket) {
            this.socket = socket;
        }

        private void read() throws IOException, Http2Exception {
            try {
                socket.setTcpNoDelay(true);
                ByteBuffer values = ByteBuffer.allocate(6 * settings.size());
                settings.forEach((id, value) -> values.putShort(id.shortValue()).putInt(value));
                write(SETTINGS, 0, 0, values.array());
                write(WINDOW_UPDATE, 0, 0, number(1 << 30));
                DataInputStream in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
                in.skipNBytes(24); // preface
                while (reads) {
                    int first = in.readInt();
                    int flags = in.readUnsignedByte();
                    int id = in.readInt();
                    assertThat(first >>> 8).isLessThanOrEqualTo(FRAME_BYTES);
                    handle(first & 0xFF, flags, id, in.readNBytes(first >>> 8));
                }
            } finally {
                if (reads) {
                    close();
                }
            }
        }

        private void handle(int type, int flags, int id, byte[] payload) throws Http2Exception {
            Stream stream = open.get(id);
            if (type == HEADERS || type == CONTINUATION) {
                int priority = (flags & 0x20) == 0 ? 0 : 5;
                block.write(payload, priority, payload.length - priority);
                if ((flags & END_HEADERS) != 0) {
                    openStream(id);
                }
            } else if ((type == SETTINGS || type == PING) && (flags & ACK) == 0) {
                write(type, ACK, 0, type == PING ? payload : new byte[0]);
            } else if (type == DATA && stream != null) {
                stream.receive(payload);
            } else if (type == RST_STREAM && stream != null) {
                open.remove(id);
                stream.reset.complete(true);
            }
        }

        private void openStream(int id) throws Http2Exception {
            Stream stream = new Stream(this, id);
            decoder.decodeHeaders(id, Unpooled.wrappedBuffer(block.toByteArray()))
                    .forEach(header -> stream.headers.put(
                            header.getKey().toString(), header.getValue().toString()));
            block.reset();
            open.put(id, stream);
            streamsPeak.accumulateAndGet(open.size(), Math::max);
            if (!"/grpc.health.v1.Health/Check".equals(stream.headers.get(":path"))) {
                streams.add(stream);
            }
        }

        private synchronized void write(int type, int flags, int id, byte[] payload) {
            ByteBuffer frame = ByteBuffer.allocate(9 + payload.length);
            frame.putInt(payload.length << 8 | type)
                    .put((byte) flags)
                    .putInt(id)
                    .put(payload);
            try {
                if (!mute) {
                    socket.getOutputStream().write(frame.array());
                }
            } catch (IOException e) {
                close();
            }
        }

        void goAway(int lastStream) {
            write(GOAWAY, 0, 0, ByteBuffer.allocate(8).putInt(lastStream).array());
        }

        /** Reads at most one more frame. */
        void stopReading() {
            reads = false;
        }

        void stopWriting() {
            mute = true;
        }

        void close() {
            try {
                socket.close();
                closed.complete(true);
            } catch (IOException e) {
                closed.completeExceptionally(e);
            }
        }
    }

    final class Stream {
        final Connection connection;
        final int id;
        final Map<String, String> headers = new ConcurrentHashMap<>();
        final BlockingQueue<Bytes> requests = new LinkedBlockingQueue<>();
        /** Completes when the client has sent RST_STREAM. */
        final CompletableFuture<Boolean> reset = new CompletableFuture<>();

        private Bytes unread = Bytes.EMPTY;
        private boolean answered;

        Stream(Connection connection, int id) {
            this.connection = connection;
            this.id = id;
        }

        boolean is(Method<?, ?> method) {
            return ("/" + method.name()).equals(headers.get(":path"));
        }

        private void receive(byte[] data) {
            if (data.length > 0) {
                grant(data.length);
            }
            unread = unread.concat(Bytes.wrap(data));
            while (unread.length() >= 5) {
                int end = 5 + ByteBuffer.wrap(unread.slice(1, 5).toArray()).getInt();
                if (end > unread.length()) {
                    return;
                }
                Bytes request = unread.slice(5, end);
                unread = unread.slice(end, unread.length());
                requests.add(request);
                script.accept(this, request);
            }
        }

        void grant(int bytes) {
            connection.write(WINDOW_UPDATE, 0, id, number(bytes));
        }

        /** Sends a response whose prefix may announce more than follows. */
        synchronized void send(int announced, Bytes response) {
            if (!answered) {
                answered = true;
                writeHeaders(0, ":status", "200", "content-type", "application/grpc");
            }
            Bytes data = Bytes.wrap(ByteBuffer.allocate(5).putInt(1, announced).array())
                    .concat(response);
            for (int at = 0; at < data.length(); at += FRAME_BYTES) {
                connection.write(
                        DATA,
                        0,
                        id,
                        data.slice(at, Math.min(data.length(), at + FRAME_BYTES))
                                .toArray());
            }
        }

        void send(Bytes response) {
            send(response.length(), response);
        }

        /** Sends the last response and success. */
        void answer(Bytes response) {
            send(response);
            end(StatusCode.OK, "");
        }

        void fail(EtcdError error) {
            end(error.exception().code(), error.text());
        }

        synchronized void end(StatusCode code, String text) {
            List<String> fields = new ArrayList<>(
                    answered ? List.of() : List.of(":status", "200", "content-type", "application/grpc"));
            fields.addAll(List.of("grpc-status", String.valueOf(code.ordinal()), "grpc-message", text));
            connection.open.remove(id);
            writeHeaders(END_STREAM, fields.toArray(String[]::new));
        }

        /** Sends the error page of a proxy. */
        void failInHttp(int status) {
            connection.open.remove(id);
            writeHeaders(0, ":status", String.valueOf(status), "content-type", "text/html");
            connection.write(DATA, END_STREAM, id, Bytes.utf8("<html></html>").toArray());
        }

        void reset(int error) {
            connection.open.remove(id);
            connection.write(RST_STREAM, 0, id, number(error));
        }

        /** Writes names and values of up to 126 bytes as literals. */
        private void writeHeaders(int flags, String... fields) {
            StringBuilder literals = new StringBuilder();
            for (int i = 0; i < fields.length; i++) {
                literals.append(i % 2 == 0 ? "\0" : "")
                        .append((char) fields[i].length())
                        .append(fields[i]);
            }
            connection.write(
                    HEADERS, flags | END_HEADERS, id, literals.toString().getBytes(StandardCharsets.US_ASCII));
        }
    }
}
