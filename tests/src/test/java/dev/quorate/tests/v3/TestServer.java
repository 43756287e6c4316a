/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.v3;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.wire.etcdserverpb.RangeRequest;
import dev.quorate.wire.etcdserverpb.RangeResponse;
import dev.quorate.wire.etcdserverpb.StatusRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** One of the compared servers, with its open calls. */
public final class TestServer implements AutoCloseable {
    private final String name;
    private final Path program;
    private final Path work;
    private final List<String> flags;
    private final boolean restarts;
    private ServerProcess process;
    private Connection connection;

    /** Tokens by user. A token of an unknown user is invalid. */
    public final Map<String, String> tokens = new TreeMap<>();

    final Map<Integer, WatchClient> watches = new TreeMap<>();
    final Map<Integer, PendingCall> waiting = new TreeMap<>();
    final Map<Integer, ElectionObserver> observers = new TreeMap<>();

    /**
     * Starts a server.
     *
     * @param name name in reports
     * @param program the program
     * @param work folder for its data
     * @param flags its flags
     * @param restarts whether {@link #restart} restarts it
     */
    public TestServer(String name, Path program, Path work, List<String> flags, boolean restarts)
            throws IOException, InterruptedException {
        this.restarts = restarts;
        this.name = name;
        this.program = program;
        this.work = Files.createDirectories(work);
        this.flags = flags;
        this.process = ServerProcess.start(program, work, flags);
        this.connection = new Connection(process.endpoint());
    }

    String name() {
        return name;
    }

    public Connection connection() {
        return connection;
    }

    StepResult call(Call call) {
        return connection.call(call);
    }

    /** Returns a call with the token of a user; without a token if the user is empty or has never logged in. */
    Call authorized(Call call, String user) {
        String token = user.equals("unknown") ? "AbCdEfGhIjKlMnOp.5" : tokens.get(user);
        return token == null ? call : call.withHeader("token", token);
    }

    /** Reads without comparing the result. */
    public RangeResponse read(RangeRequest request) {
        StepResult result = call(Call.of(Call.RANGE, request));
        try {
            return RangeResponse.parseFrom(result.messages().get(0).toByteString());
        } catch (InvalidProtocolBufferException | IndexOutOfBoundsException e) {
            throw new IllegalStateException(name + " gave an unexpected range response: " + result.text(), e);
        }
    }

    /** Returns the id of the only member. */
    long memberId() {
        Message status = call(Call.of(Call.STATUS, StatusRequest.getDefaultInstance()))
                .messages()
                .get(0);
        Message header = (Message) status.getField(status.getDescriptorForType().findFieldByName("header"));
        return (Long) header.getField(header.getDescriptorForType().findFieldByName("member_id"));
    }

    /** Cancels all open calls. */
    void cancelAll() {
        watches.values().forEach(WatchClient::cancel);
        watches.clear();
        observers.values().forEach(ElectionObserver::cancel);
        observers.clear();
        waiting.values().forEach(pending -> pending.call().cancel("canceled by the test", null));
        waiting.clear();
    }

    /** Stops the server with SIGTERM and starts it on the same data, if it takes part in restarts. */
    void restart() {
        if (!restarts) {
            return;
        }
        try {
            connection.close();
            process.close();
            process = ServerProcess.start(program, work, flags);
            connection = new Connection(process.endpoint());
        } catch (IOException e) {
            throw new IllegalStateException(name + " does not restart", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void close() {
        cancelAll();
        connection.close();
        process.close();
    }
}
