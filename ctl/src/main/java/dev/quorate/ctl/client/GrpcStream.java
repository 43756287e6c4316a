/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.client;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.ctl.io.Deadline;
import java.io.ByteArrayOutputStream;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Map;
import java.util.Queue;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * A gRPC call with any number of messages in both directions. Thread-safe.
 *
 * <p>Received messages wait in a queue. Once it holds {@link #WINDOW} bytes, the server must wait until the caller
 * reads from it.
 */
@API(status = API.Status.INTERNAL)
public final class GrpcStream {
    /** Flow-control window of the stream in bytes. */
    static final int WINDOW = 1 << 22;

    private static final int PREFIX = 5;
    private static final int FIRST_BYTES = 1 << 16;
    private static final int CANCEL = 8;

    private final Http2Connection connection;
    private final int id;
    private final ClientSettings.Sizes sizes;

    // Guarded by the connection.
    private int sendWindow;
    private final Queue<Bytes> messages = new ArrayDeque<>();
    private long queuedBytes;
    /** Received bytes for which no WINDOW_UPDATE was sent yet. */
    private int owed;

    private final byte[] prefix = new byte[PREFIX];
    private int prefixLength;
    /** Buffer of an incomplete message. Grows on demand, because the announced length is not trusted. */
    private byte @Nullable [] partial;

    private int partialLength;
    private int messageLength;
    private boolean ended;
    /** Whether the client has refused a message, and the server does not know yet. */
    private boolean refused;

    private @Nullable EtcdException failure;

    GrpcStream(Http2Connection connection, int id, int sendWindow, ClientSettings.Sizes sizes) {
        this.connection = connection;
        this.id = id;
        this.sendWindow = sendWindow;
        this.sizes = sizes;
    }

    int id() {
        return id;
    }

    /**
     * Sends a message. Blocks while the server accepts no more data.
     *
     * @param message the encoded message
     * @param last whether the client sends no further message
     * @throws EtcdException if the message is too large
     */
    public void send(Bytes message, boolean last) {
        checkSize(message);
        byte[] data = prefixed(message);
        int sent = 0;
        while (sent < data.length) {
            int credit;
            synchronized (connection) {
                credit = connection.takeCredit(data.length - sent, sendWindow);
                while (credit == 0) {
                    if (ended) {
                        return; // the caller sees the reason when it receives
                    }
                    await();
                    credit = connection.takeCredit(data.length - sent, sendWindow);
                }
                sendWindow -= credit;
            }
            boolean end = last && sent + credit == data.length;
            connection.sendFrame(Http2Connection.DATA, end ? Http2Connection.END_STREAM : 0, id, data, sent, credit);
            sent += credit;
        }
    }

    private void await() {
        try {
            connection.wait();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw EtcdError.CONTEXT_CANCELED.exception();
        }
    }

    /** Appends the frame of a message that fits into one frame and into the flow-control window, as nearly all do. */
    boolean takeWhole(Bytes message, ByteArrayOutputStream frames) {
        checkSize(message);
        int length = message.length() + PREFIX;
        synchronized (connection) {
            if (length > sendWindow || !connection.takeWhole(length)) {
                return false;
            }
            sendWindow -= length;
        }
        Http2Connection.frame(
                frames, Http2Connection.DATA, Http2Connection.END_STREAM, id, prefixed(message), 0, length);
        return true;
    }

    private void checkSize(Bytes message) {
        if (message.length() > sizes.sendMax()) {
            throw new EtcdException(
                    StatusCode.RESOURCE_EXHAUSTED,
                    "trying to send message larger than max (" + message.length() + " vs. " + sizes.sendMax() + ")");
        }
    }

    private static byte[] prefixed(Bytes message) {
        byte[] data = new byte[PREFIX + message.length()];
        System.arraycopy(Http2Connection.number(message.length()), 0, data, 1, 4);
        message.copyTo(data, PREFIX);
        return data;
    }

    /**
     * Waits for the next message.
     *
     * @param deadline time limit; when it passes, the call is canceled
     * @return the encoded message; null if the server has ended the call successfully
     * @throws EtcdException with the status of the server if the call has failed
     */
    public @Nullable Bytes receive(Deadline deadline) {
        int credit = 0;
        Bytes message;
        EtcdException refusal = null;
        synchronized (connection) {
            while (messages.isEmpty() && !ended) {
                if (deadline.hasPassed()) {
                    break;
                }
                try {
                    connection.wait(deadline.remainingMillis(Integer.MAX_VALUE));
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    throw EtcdError.CONTEXT_CANCELED.exception();
                }
            }
            message = messages.poll();
            if (message != null) {
                queuedBytes -= message.length();
                credit = dueCredit();
            } else if (refused) {
                refused = false;
                refusal = failure;
            } else if (failure != null) {
                throw failure;
            } else if (ended) {
                return null;
            }
        }
        if (refusal != null) { // frees the response in the server, since the connection may be used further
            connection.sendFrame(Http2Connection.RST_STREAM, 0, id, Http2Connection.number(CANCEL), 0, 4);
            throw refusal;
        }
        if (message == null) {
            cancel();
            throw EtcdError.CONTEXT_DEADLINE_EXCEEDED.exception();
        }
        if (credit > 0) {
            connection.sendFrame(Http2Connection.WINDOW_UPDATE, 0, id, Http2Connection.number(credit), 0, 4);
        }
        return message;
    }

    /** Ends the call from the side of the client. Does nothing if it has already ended. */
    public void cancel() {
        synchronized (connection) {
            if (ended) {
                return;
            }
            end(EtcdError.CONTEXT_CANCELED.exception());
            connection.notifyAll();
        }
        connection.sendFrame(Http2Connection.RST_STREAM, 0, id, Http2Connection.number(CANCEL), 0, 4);
    }

    // The following methods are called with the monitor of the connection held.

    void grow(int credit) {
        sendWindow += credit;
    }

    /** Called for a DATA frame. Returns the increment of the flow-control window to send. */
    int receive(byte[] data, int start, int end, boolean last) {
        owed += data.length;
        int at = start;
        while (at < end && !ended) {
            at += partial == null ? readPrefix(data, at, end) : readMessage(partial, data, at, end);
        }
        if (last) {
            end(new EtcdException(StatusCode.INTERNAL, "server closed the stream without sending trailers"));
        }
        return dueCredit();
    }

    private int dueCredit() {
        if (owed < WINDOW / 2 || queuedBytes > WINDOW || ended) {
            return 0;
        }
        int credit = owed;
        owed = 0;
        return credit;
    }

    private int readPrefix(byte[] data, int at, int end) {
        int count = Math.min(end - at, PREFIX - prefixLength);
        System.arraycopy(data, at, prefix, prefixLength, count);
        prefixLength += count;
        if (prefixLength == PREFIX) {
            prefixLength = 0;
            int length =
                    (prefix[1] & 0xFF) << 24 | (prefix[2] & 0xFF) << 16 | (prefix[3] & 0xFF) << 8 | (prefix[4] & 0xFF);
            if (length < 0 || length > sizes.receiveMax()) {
                refused = true;
                end(new EtcdException(
                        StatusCode.RESOURCE_EXHAUSTED,
                        "grpc: received message larger than max (" + Integer.toUnsignedString(length) + " vs. "
                                + sizes.receiveMax() + ")"));
            } else if (prefix[0] != 0) {
                end(new EtcdException(StatusCode.INTERNAL, "the server has compressed a message without being asked"));
            } else {
                partial = new byte[Math.min(length, FIRST_BYTES)];
                partialLength = 0;
                messageLength = length;
                finishMessage(partial);
            }
        }
        return count;
    }

    private int readMessage(byte[] start, byte[] data, int at, int end) {
        int count = Math.min(end - at, messageLength - partialLength);
        byte[] message = start;
        if (message.length < partialLength + count) {
            long doubled = Math.max(2L * message.length, partialLength + (long) count);
            message = Arrays.copyOf(message, (int) Math.min(messageLength, doubled));
            partial = message;
        }
        System.arraycopy(data, at, message, partialLength, count);
        partialLength += count;
        finishMessage(message);
        return count;
    }

    private void finishMessage(byte[] message) {
        if (partialLength == messageLength) {
            messages.add(Bytes.wrap(message, 0, messageLength));
            queuedBytes += messageLength;
            partial = null;
        }
    }

    /** Called with the headers of the response, or with its trailers if they end the stream. */
    void headers(Map<String, String> headers, boolean last) {
        String http = headers.get(":status");
        if (http != null && !http.equals("200")) {
            end(new EtcdException(
                    http.equals("401") ? StatusCode.UNAUTHENTICATED : StatusCode.UNKNOWN,
                    "unexpected HTTP status code received from server: " + http));
        } else if (last) {
            EtcdException status = status(headers);
            boolean truncated = status == null && (partial != null || prefixLength > 0);
            end(
                    truncated
                            ? new EtcdException(StatusCode.INTERNAL, "the server ended the call within a message")
                            : status);
        }
    }

    private static @Nullable EtcdException status(Map<String, String> trailers) {
        String status = trailers.getOrDefault("grpc-status", "2");
        if (status.equals("0")) {
            return null;
        }
        StatusCode code = StatusCode.UNKNOWN;
        for (StatusCode each : StatusCode.values()) {
            if (String.valueOf(each.ordinal()).equals(status)) {
                code = each;
            }
        }
        return new EtcdException(code, unescaped(trailers.getOrDefault("grpc-message", "")));
    }

    /** gRPC forbids dropping a status because of an invalid escape. */
    private static String unescaped(String message) {
        try {
            return message.indexOf('%') < 0
                    ? message
                    : URLDecoder.decode(message.replace("+", "%2B"), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            return message;
        }
    }

    /** Ends the call; null means success. Messages that were received before can still be read. */
    void end(@Nullable EtcdException cause) {
        if (!ended) {
            ended = true;
            failure = cause;
            partial = null;
            connection.remove(id);
        }
    }
}
