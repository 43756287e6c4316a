/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.v3;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Action whose result is compared between the servers.
 *
 * @param description text for the report of a difference
 * @param action starts the action at a server and returns a supplier that waits for its result
 * @param onReferenceResult called with the result of the reference server after all servers have finished
 */
record Step(
        Supplier<String> description,
        Function<TestServer, Supplier<StepResult>> action,
        Consumer<StepResult> onReferenceResult) {
    static Step named(String description, Function<TestServer, StepResult> action) {
        return new Step(() -> description, server -> () -> action.apply(server), result -> {});
    }

    Step then(Consumer<StepResult> next) {
        return new Step(description, action, onReferenceResult.andThen(next));
    }

    /** Adds a call that each server must answer before the step is finished. Its response is not compared. */
    Step followedBy(Call call) {
        return new Step(
                description,
                server -> {
                    Supplier<StepResult> pending = action.apply(server);
                    return () -> {
                        StepResult result = pending.get();
                        server.call(call);
                        return result;
                    };
                },
                onReferenceResult);
    }

    /** Returns a step that sends a message. */
    static Step call(String method, Message message) {
        Call call = Call.of(method, message);
        return new Step(
                () -> method + " {\n" + abbreviated(TextFormat.printer().printToString(message)) + "}",
                server -> server.connection().send(call)::await,
                result -> {});
    }

    /** Returns a step that sends raw bytes, which need not be a valid message. */
    static Step raw(Call call) {
        return new Step(
                () -> {
                    StringBuilder text = new StringBuilder(call.method() + " " + call.headers());
                    for (ByteString message : call.messages()) {
                        text.append('\n').append(bytes(message));
                    }
                    return text.toString();
                },
                server -> server.connection().send(call)::await,
                result -> {});
    }

    static String bytes(ByteString bytes) {
        return bytes.size() + " bytes " + abbreviated(TextFormat.escapeBytes(bytes));
    }

    private static String abbreviated(String text) {
        return text.length() <= 6000 ? text : text.substring(0, 6000) + "... (" + text.length() + " characters)";
    }
}
