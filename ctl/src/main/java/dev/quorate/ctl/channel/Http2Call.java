/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.channel;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.rpc.Method;
import dev.quorate.client.channel.CallOptions;
import dev.quorate.client.channel.Channel;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * A gRPC call and its stream. Responses wait in a queue until the caller allows them; once it holds {@link #WINDOW}
 * bytes, the server must wait. Guarded by the channel.
 */
final class Http2Call implements Channel.Call, Runnable {
    /** Flow-control window of the stream in bytes. */
    static final int WINDOW = 1 << 22;

    private static final int PREFIX = 5;
    private static final int UNSENT_BYTES_MAX = 1 << 24;

    final long deadline;
    /** Null before the call has started, and after its end. */
    @Nullable
    Http2Connection connection;
    /** 0 until the writer takes the call. */
    int id;

    private final Http2Channel channel;
    private final Method<?, ?> method;
    private final Map<String, String> metadata;
    private final Channel.Listener listener;
    private final int receiveMax;

    private final Queue<ByteBuffer> requests = new ArrayDeque<>();
    private long unsentBytes;
    private long sendWindow;
    private boolean sentAll;

    private final Queue<Bytes> responses = new ArrayDeque<>();
    private long queuedBytes;
    private long allowed = 1;
    /** Received bytes for which no WINDOW_UPDATE was sent yet. */
    private int owed;
    /** An incomplete response with its prefix. Grows on demand, because the announced length is not trusted. */
    private byte[] partial = new byte[PREFIX];

    private int filled;
    private int wanted = PREFIX;
    private boolean answered;
    private boolean responded;

    private boolean ended;
    private @Nullable EtcdException failure;
    private boolean unprocessed;
    private boolean reported;

    Http2Call(Http2Channel channel, Method<?, ?> method, CallOptions options, Channel.Listener listener) {
        this.channel = channel;
        this.method = method;
        this.metadata = new HashMap<>(options.metadata());
        this.listener = listener;
        this.receiveMax =
                (int) Math.min(channel.settings.receiveMax(), options.memory().shareBytes());
        long timeout = options.timeoutNanos();
        this.deadline = timeout == 0 ? Long.MAX_VALUE : Http2Channel.plus(channel.now(), timeout);
    }

    @Override
    public void send(Bytes request) {
        synchronized (channel) {
            if (method.kind() == Method.Kind.BIDI_STREAMING) {
                enqueue(request);
            }
        }
    }

    @Override
    public void next() {
        synchronized (channel) {
            allowed++;
            if (!responses.isEmpty()) {
                channel.post(this);
            }
        }
    }

    @Override
    public void cancel() {
        synchronized (channel) {
            abort(EtcdError.CONTEXT_CANCELED.exception());
        }
    }

    void enqueue(Bytes request) {
        int max = channel.settings.sendMax();
        if (connection == null) {
            return;
        }
        if (request.length() > max) {
            abort(tooLarge("trying to send", request.length(), max));
        } else if (unsentBytes > UNSENT_BYTES_MAX) {
            abort(new EtcdException(StatusCode.UNAVAILABLE, "the server does not read the requests of the stream"));
        } else {
            ByteBuffer prefixed = ByteBuffer.allocate(PREFIX + request.length()).putInt(1, request.length());
            request.copyTo(prefixed.array(), PREFIX);
            requests.add(prefixed);
            unsentBytes += prefixed.remaining();
            connection.offer(this);
        }
    }

    private static EtcdException tooLarge(String action, long length, int max) {
        return new EtcdException(
                StatusCode.RESOURCE_EXHAUSTED, action + " message larger than max (" + length + " vs. " + max + ")");
    }

    void open(int stream, int window, Frames frames) {
        id = stream;
        sendWindow = window;
        if (deadline != Long.MAX_VALUE) { // rounded up, so that the limit passes here first; at most 8 digits
            long millis = Math.max(0, deadline - channel.now()) / 1_000_000 + 1;
            metadata.put("grpc-timeout", millis < 100_000_000 ? millis + "m" : (millis / 3_600_000 + 1) + "H");
        }
        frames.headers(
                id, Hpack.request(channel.tls != null, channel.endpoint.authority(), "/" + method.name(), metadata));
    }

    /** Adds a DATA frame if there are data and window, and returns the length of its payload. */
    int addData(Frames frames, int max) {
        ByteBuffer request = requests.peek();
        if (request == null || sendWindow <= 0) {
            return 0;
        }
        int length = (int) Math.min(sendWindow, Math.min(max, request.remaining()));
        if (length == request.remaining()) {
            requests.remove();
            sentAll = method.kind() != Method.Kind.BIDI_STREAMING;
        }
        frames.head(Frames.DATA, sentAll ? Frames.END_STREAM : 0, id, length)
                .write(request.array(), request.arrayOffset() + request.position(), length);
        request.position(request.position() + length);
        sendWindow -= length;
        unsentBytes -= length;
        return length;
    }

    void grow(long credit) {
        sendWindow += credit;
        if (connection != null) {
            connection.offer(this);
        }
    }

    void headers(Map<String, String> headers, boolean last) {
        answered = true;
        String http = headers.getOrDefault(":status", "200");
        boolean grpc = http.equals("200")
                && headers.getOrDefault("content-type", "application/grpc").startsWith("application/grpc");
        if (last && (grpc || headers.containsKey("grpc-status"))) {
            EtcdException status = Statuses.ofTrailers(headers);
            end(status == null && filled > 0 ? broken("the server ended the call within a message") : status, !sentAll);
        } else if (!grpc && (last || !http.startsWith("1"))) {
            end(Statuses.ofHttp(http), !(last && sentAll));
        }
    }

    /** Handles a DATA frame, whose length includes the padding. */
    void data(ByteBuffer data, int length, boolean last) {
        answered = true;
        owed += length;
        if (owed > WINDOW) {
            abort(broken("the server has exceeded the flow-control window"));
        }
        while (data.hasRemaining() && !ended) {
            int count = Math.min(data.remaining(), wanted - filled);
            if (filled + count > partial.length) {
                partial = Arrays.copyOf(partial, (int) Math.min(wanted, 2L * (filled + count)));
            }
            data.get(partial, filled, count);
            filled += count;
            if (filled == PREFIX) {
                readPrefix();
            }
            if (filled == wanted && !ended) {
                responses.add(Bytes.wrap(partial, PREFIX, filled - PREFIX));
                queuedBytes += filled;
                partial = new byte[PREFIX];
                filled = 0;
                wanted = PREFIX;
                channel.post(this);
            }
        }
        if (last) {
            end(broken("server closed the stream without sending trailers"), !sentAll);
        }
        grantWindow();
    }

    private void readPrefix() {
        long length = Integer.toUnsignedLong(ByteBuffer.wrap(partial).getInt(1));
        int max = Math.min(receiveMax, Integer.MAX_VALUE - 16);
        if (length > max) {
            end(tooLarge("grpc: received", length, max), true);
        } else if (partial[0] != 0) {
            end(broken("the server has compressed a message without being asked"), true);
        } else if (responded && method.kind() == Method.Kind.UNARY) {
            end(broken("the server has sent more than one response"), true);
        } else {
            wanted += (int) length;
            responded = true;
        }
    }

    private static EtcdException broken(String problem) {
        return new EtcdException(StatusCode.INTERNAL, problem);
    }

    private void grantWindow() {
        if (connection != null && owed >= WINDOW / 2 && queuedBytes <= WINDOW) {
            connection.grant(id, owed);
            owed = 0;
            channel.notifyAll();
        }
    }

    void check(long now) {
        if (now >= deadline) {
            abort(EtcdError.CONTEXT_DEADLINE_EXCEEDED.exception());
        } else {
            channel.checkAt(deadline);
        }
    }

    /** Ends the call from this side, and drops the responses that wait. */
    void abort(EtcdException cause) {
        if (!ended || !responses.isEmpty()) {
            responses.clear();
            ended = false;
            unprocessed = id == 0;
            end(cause, true);
        }
    }

    /** Ends a call whose stream no longer exists in the server. */
    void lose(EtcdException cause, boolean refused) {
        unprocessed = refused && !answered;
        end(cause, false);
    }

    private void end(@Nullable EtcdException cause, boolean reset) {
        if (ended) {
            return;
        }
        ended = true;
        // A server that has learned the time limit may be the first to act on it, with a reset or a text of its own.
        failure = cause != null && channel.now() >= deadline ? EtcdError.CONTEXT_DEADLINE_EXCEEDED.exception() : cause;
        requests.clear();
        if (connection != null) {
            connection.remove(this, reset);
            connection = null;
        }
        channel.post(this);
    }

    /** Called on the thread of the channel. */
    void reportProgress() {
        if (!reported) {
            listener.onArriving(0);
        }
    }

    /** Passes the allowed responses to the listener, and then the end. */
    @Override
    public void run() {
        while (true) {
            Bytes response;
            synchronized (channel) {
                response = allowed > 0 ? responses.poll() : null;
                if (response != null) {
                    allowed--;
                    queuedBytes -= PREFIX + response.length();
                    grantWindow();
                } else if (ended && responses.isEmpty() && !reported) {
                    reported = true;
                    channel.calls.remove(this);
                } else {
                    return;
                }
            }
            if (response == null) {
                listener.onEnd(failure, unprocessed);
                return;
            }
            listener.onResponse(response);
        }
    }
}
