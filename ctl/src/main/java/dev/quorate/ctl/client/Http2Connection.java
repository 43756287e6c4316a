/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.client;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.text.FailureText;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * HTTP/2 connection that carries gRPC calls of a client.
 *
 * <p>A thread reads frames and passes them to the {@link GrpcStream} that they belong to. The monitor of the connection
 * guards the state of the connection and of its streams; {@code writeLock} keeps frames whole and in order. A thread
 * that holds the monitor never waits for {@code writeLock}, because a write may block until the server reads.
 *
 * <p>Source: RFC 9113.
 */
final class Http2Connection implements AutoCloseable {
    static final int DATA = 0;
    static final int RST_STREAM = 3;
    static final int WINDOW_UPDATE = 8;
    static final int END_STREAM = 1;

    private static final int HEADERS = 1;
    private static final int SETTINGS = 4;
    private static final int PING = 6;
    private static final int GOAWAY = 7;
    private static final int CONTINUATION = 9;
    private static final int ACK = 1;
    private static final int END_HEADERS = 4;
    private static final int PADDED = 8;
    private static final int PRIORITY = 0x20;

    private static final int HEADER_LENGTH = 9;
    private static final int FRAME_LENGTH_MAX = 16384;
    private static final int HEADER_BLOCK_MAX = 1 << 20;
    private static final int INITIAL_WINDOW = 65535;
    /** Flow-control window of the connection in bytes. */
    private static final int CONNECTION_WINDOW = 1 << 24;

    private static final int KEEP_ALIVE_MILLIS_MIN =
            10_000; // as grpc-go; servers close connections that ping more often

    private final Socket socket;
    private final OutputStream out;
    private final Endpoint endpoint;
    private final boolean tls;
    private final ClientSettings settings;
    private final Object writeLock = new Object();

    private final Map<Integer, GrpcStream> streams = new HashMap<>();
    private int nextStream = 1;
    private int sendWindow = INITIAL_WINDOW;
    private int initialSendWindow = INITIAL_WINDOW;
    private @Nullable EtcdException failure;

    /** Bytes that were received since the last WINDOW_UPDATE. Used by the reading thread only. */
    private int received;

    private boolean pinged;
    private boolean established;

    Http2Connection(Socket socket, Endpoint endpoint, boolean tls, ClientSettings settings) throws IOException {
        this.socket = socket;
        this.out = socket.getOutputStream();
        this.endpoint = endpoint;
        this.tls = tls;
        this.settings = settings;
    }

    /**
     * Connects and waits for the settings of the server. Until they arrive the server may still refuse the certificate
     * of the client, and no request was sent, so that the caller may connect again.
     */
    static Http2Connection open(Endpoint endpoint, @Nullable ClientTls tls, ClientSettings settings, int timeoutMillis)
            throws IOException {
        Socket socket = endpoint.connect(tls, timeoutMillis);
        try {
            Http2Connection connection = new Http2Connection(socket, endpoint, tls != null, settings);
            connection.establish(timeoutMillis);
            Thread reader = new Thread(connection::read, "http2-reader");
            reader.setDaemon(true);
            reader.start();
            return connection;
        } catch (IOException | RuntimeException e) {
            socket.close();
            throw e;
        }
    }

    private void establish(int timeoutMillis) throws IOException {
        ByteArrayOutputStream start = new ByteArrayOutputStream(96);
        start.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        byte[] values = new byte[18];
        setting(values, 0, 1, 0); // no dynamic header table
        setting(values, 6, 2, 0); // no push
        setting(values, 12, 4, GrpcStream.WINDOW);
        frame(start, SETTINGS, 0, 0, values, 0, values.length);
        frame(start, WINDOW_UPDATE, 0, 0, number(CONNECTION_WINDOW - INITIAL_WINDOW), 0, 4);
        write(start.toByteArray());
        socket.setSoTimeout(timeoutMillis);
        try {
            if (readFrame() != SETTINGS) {
                throw new IOException("error reading server preface: the first frame has no settings");
            }
        } catch (EOFException e) {
            // Without a cause, because warnings show the innermost exception, and this one has no message.
            throw new IOException("error reading server preface: EOF");
        }
        established = true;
        socket.setSoTimeout(keepAliveMillis());
    }

    /** Returns whether new calls are possible. */
    synchronized boolean isUsable() {
        return failure == null;
    }

    /**
     * Starts a call.
     *
     * @param path service and method
     * @param metadata headers of the call
     * @param message the only message of the client; null if the client sends messages later
     * @throws EtcdException with {@code UNAVAILABLE} if the connection has failed
     */
    GrpcStream start(String path, Map<String, String> metadata, @Nullable Bytes message) {
        byte[] headers = Hpack.request(tls, endpoint.authority(), "/" + path, metadata);
        GrpcStream stream;
        synchronized (writeLock) { // stream ids must increase on the wire
            synchronized (this) {
                if (failure != null) {
                    throw failure;
                }
                stream = new GrpcStream(this, nextStream, initialSendWindow, settings.sizes());
                streams.put(nextStream, stream);
                nextStream += 2;
            }
            ByteArrayOutputStream frames = new ByteArrayOutputStream(512);
            frame(frames, HEADERS, END_HEADERS, stream.id(), headers, 0, headers.length);
            boolean whole = message != null && stream.takeWhole(message, frames);
            send(frames.toByteArray());
            if (whole) {
                return stream;
            }
        }
        if (message != null) {
            stream.send(message, true);
        }
        return stream;
    }

    /**
     * Reserves flow-control window for data of a stream. Called with the monitor held. Returns 0 if the stream must
     * wait.
     */
    int takeCredit(int wanted, int streamWindow) {
        int credit = Math.min(Math.min(wanted, FRAME_LENGTH_MAX), Math.min(sendWindow, streamWindow));
        if (credit <= 0) {
            return 0;
        }
        sendWindow -= credit;
        return credit;
    }

    /** Reserves flow-control window for a whole frame, or nothing. Called with the monitor held. */
    boolean takeWhole(int length) {
        if (length > FRAME_LENGTH_MAX || length > sendWindow) {
            return false;
        }
        sendWindow -= length;
        return true;
    }

    /** Removes a stream that has ended. Called with the monitor held. */
    void remove(int stream) {
        streams.remove(stream);
    }

    void sendFrame(int type, int flags, int stream, byte[] payload, int offset, int length) {
        ByteArrayOutputStream frame = new ByteArrayOutputStream(HEADER_LENGTH + length);
        frame(frame, type, flags, stream, payload, offset, length);
        send(frame.toByteArray());
    }

    private void send(byte[] frames) {
        try {
            write(frames);
        } catch (IOException e) {
            fail("error writing: " + e.getMessage());
        }
    }

    private void write(byte[] frames) throws IOException {
        synchronized (writeLock) {
            out.write(frames);
            out.flush();
        }
    }

    static void frame(
            ByteArrayOutputStream out, int type, int flags, int stream, byte[] payload, int offset, int length) {
        out.write(length >> 16);
        out.write(length >> 8);
        out.write(length);
        out.write(type);
        out.write(flags);
        out.writeBytes(number(stream));
        out.write(payload, offset, length);
    }

    static byte[] number(int value) {
        return new byte[] {(byte) (value >> 24), (byte) (value >> 16), (byte) (value >> 8), (byte) value};
    }

    private static int number(byte[] source, int at) {
        return (source[at] & 0xFF) << 24
                | (source[at + 1] & 0xFF) << 16
                | (source[at + 2] & 0xFF) << 8
                | (source[at + 3] & 0xFF);
    }

    private static void setting(byte[] target, int at, int id, int value) {
        target[at + 1] = (byte) id;
        System.arraycopy(number(value), 0, target, at + 2, 4);
    }

    /** Reads frames until the connection ends. */
    private void read() {
        try {
            while (true) {
                readFrame();
            }
        } catch (IOException | RuntimeException e) {
            fail("error reading from server: " + describe(e));
        }
    }

    private static String describe(Exception e) {
        return e instanceof EOFException ? "EOF" : FailureText.of(e);
    }

    /** Reads and handles a frame. Returns its type. */
    int readFrame() throws IOException {
        InputStream in = socket.getInputStream();
        byte[] header = new byte[HEADER_LENGTH];
        fill(in, header);
        int length = number(header, 0) >>> 8;
        if (length > FRAME_LENGTH_MAX) {
            throw new IOException("frame of " + length + " bytes is too large");
        }
        byte[] payload = new byte[length];
        fill(in, payload);
        if (length < lengthMin(header[3], header[4], payload)) {
            throw new IOException("frame of type " + header[3] + " is too short: " + length + " bytes");
        }
        handle(in, header[3], header[4], number(header, 5) & Integer.MAX_VALUE, payload);
        return header[3];
    }

    /** Returns the length of the fixed fields and the padding of a frame. */
    private static int lengthMin(int type, int flags, byte[] payload) {
        int padding = (flags & PADDED) == 0 ? 0 : 1 + (payload.length == 0 ? 0 : payload[0] & 0xFF);
        return switch (type) {
            case DATA -> padding;
            case HEADERS -> padding + ((flags & PRIORITY) == 0 ? 0 : 5);
            case RST_STREAM, WINDOW_UPDATE -> 4;
            case GOAWAY -> 8;
            default -> 0;
        };
    }

    private int keepAliveMillis() {
        return (int)
                Math.min(Integer.MAX_VALUE, Math.max(KEEP_ALIVE_MILLIS_MIN, settings.keepAliveNanos() / 1_000_000));
    }

    private void fill(InputStream in, byte[] target) throws IOException {
        int filled = 0;
        while (filled < target.length) {
            try {
                int count = in.read(target, filled, target.length - filled);
                if (count < 0) {
                    throw new EOFException();
                }
                filled += count;
                if (pinged) {
                    pinged = false;
                    socket.setSoTimeout(keepAliveMillis());
                }
            } catch (SocketTimeoutException e) {
                checkAlive(e);
            }
        }
    }

    /** Called when the server has been silent. Sends a ping if calls are pending. */
    private void checkAlive(SocketTimeoutException silence) throws IOException {
        if (!established) {
            throw silence;
        }
        if (pinged) {
            throw new IOException("keepalive ping failed to receive ACK within timeout", silence);
        }
        boolean idle;
        synchronized (this) {
            idle = streams.isEmpty();
        }
        if (!idle) {
            sendFrame(PING, 0, 0, new byte[8], 0, 8);
            pinged = true;
            socket.setSoTimeout((int) Math.max(1000, settings.keepAliveTimeoutNanos() / 1_000_000));
        }
    }

    private void handle(InputStream in, int type, int flags, int streamId, byte[] payload) throws IOException {
        switch (type) {
            case DATA -> data(flags, streamId, payload);
            case HEADERS -> headers(in, flags, streamId, payload);
            case RST_STREAM -> reset(streamId, number(payload, 0));
            case SETTINGS -> {
                if ((flags & ACK) == 0) {
                    settings(payload);
                    sendFrame(SETTINGS, ACK, 0, payload, 0, 0);
                }
            }
            case PING -> {
                if ((flags & ACK) == 0) {
                    sendFrame(PING, ACK, 0, payload, 0, payload.length);
                }
            }
            case GOAWAY -> goAway(payload);
            case WINDOW_UPDATE -> windowUpdate(streamId, number(payload, 0));
            default -> {} // unknown frames are ignored, as the protocol requires
        }
    }

    private void data(int flags, int streamId, byte[] payload) {
        int start = (flags & PADDED) == 0 ? 0 : 1;
        int end = payload.length - (start == 0 ? 0 : payload[0] & 0xFF);
        received += payload.length;
        if (received >= CONNECTION_WINDOW / 2) {
            sendFrame(WINDOW_UPDATE, 0, 0, number(received), 0, 4);
            received = 0;
        }
        GrpcStream stream;
        int credit;
        synchronized (this) {
            stream = streams.get(streamId);
            if (stream == null) {
                return; // canceled
            }
            credit = stream.receive(payload, start, end, (flags & END_STREAM) != 0);
            notifyAll();
        }
        if (credit > 0) {
            sendFrame(WINDOW_UPDATE, 0, streamId, number(credit), 0, 4);
        }
    }

    private void headers(InputStream in, int flags, int streamId, byte[] payload) throws IOException {
        int start = (flags & PADDED) == 0 ? 0 : 1;
        int end = payload.length - (start == 0 ? 0 : payload[0] & 0xFF);
        start += (flags & PRIORITY) == 0 ? 0 : 5;
        ByteArrayOutputStream block = new ByteArrayOutputStream(payload.length);
        block.write(payload, start, end - start);
        int more = flags;
        byte[] header = new byte[HEADER_LENGTH];
        while ((more & END_HEADERS) == 0) {
            fill(in, header);
            int length = number(header, 0) >>> 8;
            if (header[3] != CONTINUATION || block.size() + length > HEADER_BLOCK_MAX) {
                throw new IOException("headers are malformed or too large");
            }
            byte[] part = new byte[length];
            fill(in, part);
            block.writeBytes(part);
            more = header[4];
        }
        Map<String, String> headers = Hpack.decode(block.toByteArray());
        synchronized (this) {
            GrpcStream stream = streams.get(streamId);
            if (stream != null) {
                stream.headers(headers, (flags & END_STREAM) != 0);
                notifyAll();
            }
        }
    }

    private synchronized void reset(int streamId, int error) {
        GrpcStream stream = streams.get(streamId);
        if (stream != null) {
            StatusCode code = switch (error) {
                case 7 -> StatusCode.UNAVAILABLE; // refused
                case 8 -> StatusCode.CANCELED;
                default -> StatusCode.INTERNAL;
            };
            stream.end(new EtcdException(code, "stream terminated by RST_STREAM with error code: " + error));
            notifyAll();
        }
    }

    private synchronized void settings(byte[] payload) {
        for (int i = 0; i + 6 <= payload.length; i += 6) {
            if (payload[i + 1] == 4 && payload[i] == 0) { // initial window of streams
                int change = number(payload, i + 2) - initialSendWindow;
                initialSendWindow += change;
                streams.values().forEach(stream -> stream.grow(change));
            }
        }
        notifyAll();
    }

    private synchronized void windowUpdate(int streamId, int growth) {
        GrpcStream stream = streams.get(streamId);
        if (streamId == 0) {
            sendWindow += growth;
        } else if (stream != null) {
            stream.grow(growth);
        }
        notifyAll();
    }

    /** GOAWAY: the server completes the streams up to a given id and accepts no new ones. */
    private synchronized void goAway(byte[] payload) {
        int last = number(payload, 0) & Integer.MAX_VALUE;
        EtcdException gone = new EtcdException(StatusCode.UNAVAILABLE, "the server is shutting down the connection");
        failure = gone;
        for (GrpcStream stream : new ArrayList<>(streams.values())) {
            if (stream.id() > last) {
                stream.end(gone);
            }
        }
        notifyAll();
    }

    private void fail(String problem) {
        synchronized (this) {
            EtcdException cause = new EtcdException(StatusCode.UNAVAILABLE, problem);
            failure = cause;
            for (GrpcStream stream : new ArrayList<>(streams.values())) {
                stream.end(cause);
            }
            notifyAll();
        }
        closeSocket();
    }

    @Override
    public void close() {
        fail("the client connection is closing");
    }

    private void closeSocket() {
        try {
            socket.close();
        } catch (IOException e) {
            // The connection has ended in either case, and its calls have failed with the cause.
            return;
        }
    }
}
