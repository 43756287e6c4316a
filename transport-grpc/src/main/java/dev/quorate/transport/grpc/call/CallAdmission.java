/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.call;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.rpc.AuthMethods;
import dev.quorate.api.security.SnapshotToken;
import dev.quorate.wire.rpc.Rpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * Checks calls before they are served, and returns the services with the permissions of their callers.
 *
 * <p>Call handlers get the services from here and nowhere else, so that none can serve a call without its caller.
 * Thread-safe.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdserver/api/v3rpc/interceptor.go}, {@code server/auth/store.go}.
 */
final class CallAdmission {
    private static final Metadata.Key<String> HAS_LEADER =
            Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> AUTHORIZATION =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> GATEWAY =
            Metadata.Key.of("grpcgateway-accept", Metadata.ASCII_STRING_MARSHALLER);
    private static final String BEARER = "Bearer ";

    /** A login that carries any token but a {@link SnapshotToken} waits for the database. */
    private static final String OUTDATED_TOKEN = "outdated";

    private final Services services;
    private final int messageBytesMax;
    private final RawMarshaller requests;
    private final MemoryShare responses;

    /**
     * Creates the checks of a member.
     *
     * @param messageBytesMax largest accepted request message
     */
    CallAdmission(Services services, int messageBytesMax) {
        this.services = services;
        this.responses = services.memory().share(MemoryBudget.Use.RESPONSES);
        this.messageBytesMax = messageBytesMax;
        this.requests = new RawMarshaller(messageBytesMax);
    }

    /** Opens the reservation for the response of a call. */
    ResponseMemory openResponse() {
        return new ResponseMemory(responses);
    }

    /** Returns the marshaller for requests. */
    RawMarshaller requests() {
        return requests;
    }

    /** Returns whether a client asks to be served only while the member knows a leader. */
    static boolean requiresLeader(Metadata headers) {
        return "true".equals(headers.get(HAS_LEADER));
    }

    /**
     * Returns the services with the permissions of the caller. Called once per call.
     *
     * <p>Without a token the caller is the same for all calls of a connection, so it is built only once.
     */
    Services servicesFor(ServerCall<?, ?> call, Metadata headers) {
        return servicesFor(callerOf(call, headers));
    }

    Services servicesFor(Caller caller) {
        return services.as(caller);
    }

    /** Returns the services with the permissions of the caller, for a call that has several requests. */
    Services streamServicesFor(ServerCall<?, ?> call, Metadata headers) {
        return services.asStream(callerOf(call, headers));
    }

    static Caller callerOf(ServerCall<?, ?> call, Metadata headers) {
        Caller connection = ConnectionCaller.of(call.getAttributes());
        String token = replacesSnapshotToken(call.getMethodDescriptor().getFullMethodName(), headers)
                ? OUTDATED_TOKEN
                : token(headers);
        // A gateway uses its own certificate, which does not identify the user of the request.
        boolean gateway = !connection.certificateName().isEmpty() && headers.containsKey(GATEWAY);
        return token.isEmpty() && !gateway
                ? connection
                : Caller.client(token, gateway ? "" : connection.certificateName(), connection.address());
    }

    /**
     * Returns whether a client logs in again for a stream that requires a leader, as {@code etcdctl watch} does. Its
     * first login got a snapshot token instead of waiting for the database, so this one waits.
     */
    private static boolean replacesSnapshotToken(String method, Metadata headers) {
        return method.equals(AuthMethods.AUTHENTICATE.name())
                && requiresLeader(headers)
                && SnapshotToken.is(token(headers));
    }

    private static String token(Metadata headers) {
        String token = headers.get(TOKEN);
        if (token == null) {
            token = headers.get(AUTHORIZATION);
        }
        if (token == null) {
            return "";
        }
        return token.startsWith(BEARER) ? token.substring(BEARER.length()) : token;
    }

    /** Returns the status that refuses a call because of its method or headers; null if the call is accepted. */
    @Nullable
    Status refusal(Rpc rpc, Metadata headers) {
        if (services.health().isLearner() && !rpc.servedByLearners()) {
            return Failures.statusOf(EtcdError.NOT_SUPPORTED_FOR_LEARNER.exception());
        }
        ClientVersion version = headers.get(ClientVersion.KEY);
        if (version != null && !version.isUtf8()) {
            return Failures.statusOf(EtcdError.INVALID_CLIENT_API_VERSION.exception());
        }
        if (token(headers).length() > Caller.TOKEN_CHARS_MAX) {
            return Failures.statusOf(EtcdError.INVALID_AUTH_TOKEN.exception());
        }
        if (requiresLeader(headers) && !services.health().hasLeader() && !replacesSnapshotToken(rpc.name(), headers)) {
            return Failures.statusOf(EtcdError.NO_LEADER.exception());
        }
        return null;
    }

    /** Returns the status that refuses a message, with the text of grpc-go; null if the message is accepted. */
    @Nullable
    Status refusal(Bytes message) {
        return message.length() <= messageBytesMax
                ? requests.refusal(message)
                : Status.RESOURCE_EXHAUSTED.withDescription("grpc: received message larger than max ("
                        + message.length() + " vs. " + messageBytesMax + ")");
    }
}
