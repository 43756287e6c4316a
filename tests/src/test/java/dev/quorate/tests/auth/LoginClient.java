/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.auth;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.quorate.tests.v3.AuthRequests;
import dev.quorate.tests.v3.Call;
import dev.quorate.tests.v3.Connection;
import dev.quorate.tests.v3.StepResult;
import dev.quorate.wire.etcdserverpb.AuthenticateRequest;
import dev.quorate.wire.etcdserverpb.RangeRequest;

/** Sends requests of users to a server. */
public record LoginClient(Connection connection) {
    /** Creates the user root with a password, and enables authentication. */
    public void enable(String password) {
        for (AuthRequests.Request request : new AuthRequests.Request[] {
            AuthRequests.add(AuthRequests.ROOT, password),
            AuthRequests.grantRole(AuthRequests.ROOT, AuthRequests.ROOT),
            AuthRequests.enable()
        }) {
            StepResult result = send(request, "");
            if (result.isRejected()) {
                throw new IllegalStateException(request.method() + ": " + result.text());
            }
        }
    }

    public StepResult send(AuthRequests.Request request, String token) {
        return send(Call.of(request.method(), request.message()), token);
    }

    public StepResult send(Call call, String token) {
        return connection.call(token.isEmpty() ? call : call.withHeader("token", token));
    }

    /** Reads a key, which is rejected without a valid token. */
    StepResult read(String token) {
        return send(
                Call.of(
                        Call.RANGE,
                        RangeRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("k"))
                                .build()),
                token);
    }

    StepResult tryLogIn(String user, String password) {
        return connection.call(Call.of(
                Call.AUTHENTICATE,
                AuthenticateRequest.newBuilder()
                        .setName(user)
                        .setPassword(password)
                        .build()));
    }

    /** Returns the token of a login. */
    public String logIn(String user, String password) {
        StepResult result = tryLogIn(user, password);
        if (result.isRejected()) {
            throw new IllegalStateException(result.text());
        }
        Message response = result.messages().get(0);
        return (String) response.getField(response.getDescriptorForType().findFieldByName("token"));
    }
}
