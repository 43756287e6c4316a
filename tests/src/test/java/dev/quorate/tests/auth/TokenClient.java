/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.auth;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.quorate.tests.harness.Member;
import dev.quorate.tests.harness.Rpc;
import dev.quorate.wire.etcdserverpb.AuthUserChangePasswordRequest;
import dev.quorate.wire.etcdserverpb.AuthUserChangePasswordResponse;
import dev.quorate.wire.etcdserverpb.AuthenticateRequest;
import dev.quorate.wire.etcdserverpb.AuthenticateResponse;
import dev.quorate.wire.etcdserverpb.RangeRequest;
import dev.quorate.wire.etcdserverpb.RangeResponse;
import io.grpc.CallOptions;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.util.concurrent.TimeUnit;

/** Client of a single member that logs in, or sends the token of a login at another member. */
final class TokenClient implements AutoCloseable {
    private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

    private final ManagedChannel channel;

    TokenClient(Member member) {
        channel = Rpc.channel(member.endpoint());
    }

    private <Q extends Message, A extends Message> A call(String method, Q request, A response, String token) {
        MethodDescriptor<Q, A> descriptor = MethodDescriptor.<Q, A>newBuilder()
                .setType(MethodDescriptor.MethodType.UNARY)
                .setFullMethodName("etcdserverpb." + method)
                .setRequestMarshaller(ProtoUtils.marshaller(request))
                .setResponseMarshaller(ProtoUtils.marshaller(response))
                .build();
        Metadata headers = new Metadata();
        headers.put(TOKEN, token);
        return ClientCalls.blockingUnaryCall(
                ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers)),
                descriptor,
                CallOptions.DEFAULT.withDeadlineAfter(1, TimeUnit.MINUTES),
                request);
    }

    /** Returns a new token. */
    String logIn(String user, String password) {
        AuthenticateRequest request = AuthenticateRequest.newBuilder()
                .setName(user)
                .setPassword(password)
                .build();
        return call("Auth/Authenticate", request, AuthenticateResponse.getDefaultInstance(), "")
                .getToken();
    }

    /** Sets a password by its hash in Base64, while authentication is disabled. */
    void setHash(String user, String base64) {
        AuthUserChangePasswordRequest request = AuthUserChangePasswordRequest.newBuilder()
                .setName(user)
                .setHashedPassword(base64)
                .build();
        call("Auth/UserChangePassword", request, AuthUserChangePasswordResponse.getDefaultInstance(), "");
    }

    /**
     * Reads a key with a token.
     *
     * @param serializable whether the member answers at once from its own state
     * @return the value, or the text of the error
     */
    String read(String key, String token, boolean serializable) {
        RangeRequest request = RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setSerializable(serializable)
                .build();
        try {
            RangeResponse response = call("KV/Range", request, RangeResponse.getDefaultInstance(), token);
            return response.getKvs(0).getValue().toStringUtf8();
        } catch (StatusRuntimeException e) {
            return String.valueOf(e.getStatus().getDescription());
        }
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }
}
