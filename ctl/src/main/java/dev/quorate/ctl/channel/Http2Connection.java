/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.channel;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.text.FailureText;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * HTTP/2 connection with one thread that connects and reads, and one that writes.
 *
 * <p>The writer takes the next frames from the calls only when it has written the last ones. A call gets its stream id
 * then, so the server has certainly not seen a call without one. Guarded by the channel.
 */
final class Http2Connection {
    private static final int INITIAL_WINDOW = 65535;
    private static final int WINDOW = 1 << 24;
    private static final int BATCH_BYTES = 1 << 16;
    private static final int CONTROL_BYTES_MAX = 1 << 20;
    private static final int DIALS_PER_CONNECT = 4; // several addresses, TLS and the first frame
    private static final long PROGRESS_NANOS = 50_000_000;
    private static final int REFUSED_STREAM = 7;
    private static final int CANCEL = 8;

    final CompletableFuture<Void> ready = new CompletableFuture<>();

    private final Http2Channel channel;
    private final Set<Http2Call> waiting = new LinkedHashSet<>();
    private final Map<Integer, Http2Call> streams = new HashMap<>();
    /** Streams that may have data to send, in the order of their turns. */
    private final Set<Http2Call> sending = new LinkedHashSet<>();
    /** Frames other than those of requests. They are written first. */
    private Frames control = new Frames();

    /** The socket below TLS, because closing the one above waits for a blocked writer. */
    private @Nullable Socket socket;

    private int callsLeft;
    private int nextStream = 1;
    private long streamsMax = Long.MAX_VALUE;
    private long sendWindow = INITIAL_WINDOW;
    private int initialSendWindow = INITIAL_WINDOW;
    /** Received bytes for which no WINDOW_UPDATE was sent yet. */
    private int owed;

    private long lastRead;
    private long lastProgress; // confined to the reader
    /** Time by which the server must have sent a frame: its first one, or any after a ping. */
    private long answerDue;

    private boolean established;
    private boolean failed;

    Http2Connection(Http2Channel channel) {
        this.channel = channel;
        callsLeft = channel.callsPerConnection;
        answerDue = channel.now() + DIALS_PER_CONNECT * channel.settings.dialNanos();
        channel.checkAt(answerDue);
        control.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        control.head(Frames.SETTINGS, 0, 0, 24)
                .setting(1, 0) // no dynamic header table
                .setting(2, 0) // no push
                .setting(4, Http2Call.WINDOW)
                .setting(5, FrameReader.LENGTH_MAX);
        grant(0, WINDOW - INITIAL_WINDOW);
    }

    boolean acceptsCalls() {
        return callsLeft > 0;
    }

    /** Accepts no further calls. The writer closes the connection after the last one. */
    void drain() {
        callsLeft = 0;
    }

    /** Until its settings arrive, the server may still refuse the certificate of the client. No call is sent before. */
    boolean isEstablished() {
        return established;
    }

    void add(Http2Call call) {
        callsLeft--;
        waiting.add(call);
        call.connection = this;
    }

    /** Wakes the writer, because a call has data or window. */
    void offer(Http2Call call) {
        if (call.id != 0) {
            sending.add(call);
        }
        channel.notifyAll();
    }

    void grant(int stream, int bytes) {
        control.head(Frames.WINDOW_UPDATE, 0, stream, 4).number(bytes);
    }

    /** Removes a call that has ended, and resets its stream unless both sides have closed it. */
    void remove(Http2Call call, boolean reset) {
        waiting.remove(call);
        sending.remove(call);
        if (streams.remove(call.id) != null && reset) {
            control.head(Frames.RST_STREAM, 0, call.id, 4).number(CANCEL);
        }
        channel.notifyAll();
    }

    /** Connects, and reads frames until the connection ends. */
    void read() {
        try {
            byte[] preface = nextFrames().toByteArray();
            Set<InetAddress> silent = new HashSet<>();
            while (true) {
                Socket plain = channel.endpoint.dial((int) (channel.settings.dialNanos() / 1_000_000), silent);
                try (plain) {
                    read(plain, preface);
                    return;
                } catch (SocketTimeoutException e) {
                    silent.add(plain.getInetAddress());
                }
            }
        } catch (IOException | RuntimeException e) {
            synchronized (channel) {
                String reading = established ? "error reading from server: " : "error reading server preface: ";
                fail(e instanceof EOFException ? reading + "EOF" : (established ? reading : "") + describe(e));
            }
        }
    }

    private void read(Socket plain, byte[] preface) throws IOException {
        synchronized (channel) {
            if (failed) {
                return;
            }
            socket = plain;
        }
        Socket used = channel.tls == null ? plain : channel.tls.connect(plain, channel.endpoint, "h2");
        OutputStream out = used.getOutputStream();
        FrameReader reader = new FrameReader(new BufferedInputStream(used.getInputStream()), this::progress);
        out.write(preface);
        receive(reader);
        plain.setSoTimeout(0);
        Http2Channel.startThread(() -> write(out), "http2-writer");
        while (true) {
            receive(reader);
        }
    }

    /** The innermost cause is the most specific one, such as the reason why a certificate was refused. */
    private static String describe(Throwable e) {
        Throwable cause = e.getCause();
        return cause != null ? describe(cause) : FailureText.of(e);
    }

    private void write(OutputStream out) {
        try {
            for (Frames frames = nextFrames(); frames.size() > 0; frames = nextFrames()) {
                frames.writeTo(out);
            }
        } catch (IOException e) {
            synchronized (channel) { // the reader fails soon, but may find a GOAWAY or responses before
                refuseCalls(new EtcdException(StatusCode.UNAVAILABLE, "error writing: " + describe(e)));
            }
        } catch (RuntimeException e) {
            synchronized (channel) {
                fail("error writing: " + describe(e));
            }
        }
    }

    /** Waits for frames to write. Returns none if the connection has ended. */
    Frames nextFrames() {
        synchronized (channel) {
            while (!failed) {
                Frames frames = control;
                control = new Frames();
                if (established) {
                    addRequests(frames);
                }
                if (frames.size() > 0) {
                    return frames;
                } else if (!acceptsCalls() && waiting.isEmpty() && streams.isEmpty()) {
                    fail("the connection is used up");
                } else {
                    channel.await(0);
                }
            }
            return new Frames();
        }
    }

    private void addRequests(Frames frames) {
        while (!waiting.isEmpty() && streams.size() < streamsMax && frames.size() < BATCH_BYTES / 2) {
            Http2Call call = waiting.iterator().next();
            waiting.remove(call);
            call.open(nextStream, initialSendWindow, frames);
            streams.put(nextStream, call);
            sending.add(call);
            nextStream += 2;
            check(channel.now()); // calls may be too rare and short for the timer to meet one
        }
        while (!sending.isEmpty() && sendWindow > 0 && frames.size() < BATCH_BYTES) {
            Http2Call call = sending.iterator().next();
            sending.remove(call);
            int sent = call.addData(frames, (int) Math.min(sendWindow, Frames.LENGTH_MAX));
            sendWindow -= sent;
            if (sent > 0) {
                sending.add(call);
            }
        }
    }

    /** Pings a silent server that has calls, and gives up one that does not answer. */
    void check(long now) {
        long pingDue = Http2Channel.plus(lastRead, channel.settings.keepAliveNanos());
        if (answerDue != Long.MAX_VALUE) {
            if (now >= answerDue) {
                fail(established ? "keepalive ping failed to receive ACK within timeout" : "i/o timeout");
            } else {
                channel.checkAt(answerDue);
            }
        } else if (now < pingDue) {
            channel.checkAt(pingDue);
        } else if (!streams.isEmpty()) {
            control.head(Frames.PING, 0, 0, 8).writeBytes(new byte[8]);
            answerDue = Math.min(Long.MAX_VALUE - 1, Http2Channel.plus(now, channel.settings.keepAliveTimeoutNanos()));
            channel.checkAt(answerDue);
            channel.notifyAll();
        }
    }

    /** Over a slow link, a single frame can outlast every timeout. Reports rarely, because that wakes a thread. */
    private void progress(int stream) {
        long now = channel.now();
        if (now - lastProgress < PROGRESS_NANOS) {
            return;
        }
        lastProgress = now;
        synchronized (channel) {
            Http2Call call = streams.get(stream);
            if (established) {
                heard(now);
            }
            if (call != null) {
                channel.post(call::reportProgress);
            }
        }
    }

    private void heard(long now) {
        lastRead = now;
        answerDue = Long.MAX_VALUE;
        check(now);
    }

    /** Reads and handles a frame. */
    void receive(FrameReader frame) throws IOException {
        frame.next();
        synchronized (channel) {
            if (!established) {
                if (frame.type != Frames.SETTINGS) {
                    throw new IOException("error reading server preface: the first frame has no settings");
                }
                established = true;
                channel.post(() -> ready.complete(null));
            }
            heard(channel.now());
            if (frame.type == Frames.DATA) {
                owed += frame.length;
                if (owed >= WINDOW / 2) {
                    grant(0, owed);
                    owed = 0;
                }
            }
            Http2Call call = streams.get(frame.stream);
            if (frame.stream == 0) {
                handle(frame);
            } else if (call != null) {
                handle(frame, call);
            }
            if (control.size() > CONTROL_BYTES_MAX) {
                throw new IOException("the server demands answers and does not read them");
            }
            if (frame.type != Frames.DATA || control.size() > 0) {
                channel.notifyAll();
            }
        }
    }

    private void handle(FrameReader frame) {
        ByteBuffer payload = frame.payload;
        boolean ack = (frame.flags & Frames.ACK) != 0;
        if (frame.type == Frames.SETTINGS && !ack) {
            while (payload.remaining() >= 6) {
                setting(payload.getShort(), payload.getInt());
            }
            control.head(Frames.SETTINGS, Frames.ACK, 0, 0);
        } else if (frame.type == Frames.PING && !ack) {
            control.head(Frames.PING, Frames.ACK, 0, 8).number(payload.getInt()).number(payload.getInt());
        } else if (frame.type == Frames.WINDOW_UPDATE) {
            sendWindow += payload.getInt() & Integer.MAX_VALUE;
        } else if (frame.type == Frames.GOAWAY) { // the server completes the streams up to an id
            int last = payload.getInt() & Integer.MAX_VALUE;
            EtcdException gone =
                    new EtcdException(StatusCode.UNAVAILABLE, "the server is shutting down the connection");
            refuseCalls(gone);
            for (Http2Call call : new ArrayList<>(streams.values())) {
                if (call.id > last) {
                    call.lose(gone, true);
                }
            }
        }
    }

    private void setting(int id, int value) {
        if (id == 3) {
            streamsMax = Integer.toUnsignedLong(value);
        } else if (id == 4) {
            for (Http2Call call : streams.values()) {
                call.grow((long) value - initialSendWindow);
            }
            initialSendWindow = value;
        }
    }

    private static void handle(FrameReader frame, Http2Call call) {
        boolean last = (frame.flags & Frames.END_STREAM) != 0;
        switch (frame.type) {
            case Frames.DATA -> call.data(frame.payload, frame.length, last);
            case Frames.HEADERS -> call.headers(frame.headers, last);
            case Frames.WINDOW_UPDATE -> call.grow(frame.payload.getInt() & Integer.MAX_VALUE);
            case Frames.RST_STREAM -> {
                int error = frame.payload.getInt();
                call.lose(Statuses.ofReset(error), error == REFUSED_STREAM);
            }
            default -> {} // unknown frames are ignored, as the protocol requires
        }
    }

    private void refuseCalls(EtcdException cause) {
        callsLeft = 0;
        for (Http2Call call : List.copyOf(waiting)) {
            call.lose(cause, true);
        }
    }

    private void fail(String problem) {
        fail(new EtcdException(StatusCode.UNAVAILABLE, problem));
    }

    void fail(EtcdException cause) {
        if (failed) {
            return;
        }
        failed = true;
        channel.connections.remove(this);
        channel.post(() -> ready.completeExceptionally(cause));
        refuseCalls(cause);
        for (Http2Call call : List.copyOf(streams.values())) {
            call.lose(cause, false);
        }
        try {
            if (socket != null) {
                socket.close();
            }
        } catch (IOException e) {
            cause.addSuppressed(e);
        }
    }
}
