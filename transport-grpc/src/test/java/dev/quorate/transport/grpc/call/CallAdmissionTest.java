/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.call;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.platform.Metrics;
import dev.quorate.transport.grpc.FakeMember;
import dev.quorate.wire.rpc.RpcTable;
import io.grpc.InternalMetadata;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The headers of a call: its token and the version of its client. */
class CallAdmissionTest {
    private FakeMember member;
    private CallAdmission admission;

    @BeforeEach
    void start() throws IOException {
        member = new FakeMember();
        admission = new CallAdmission(member.services(), 1 << 20);
    }

    @AfterEach
    void stop() {
        member.close();
    }

    @Test
    void rejectsAClientVersionThatIsNotUtf8() {
        assertThat(admission.refusal(RpcTable.WATCH, version(new byte[] {'3', (byte) 0xFF})))
                .extracting(Status::getCode, Status::getDescription)
                .containsExactly(Status.Code.INVALID_ARGUMENT, "etcdserver: invalid client api version");
        assertThat(admission.refusal(RpcTable.WATCH, version("3.7é".getBytes(StandardCharsets.UTF_8))))
                .isNull();
        assertThat(admission.refusal(RpcTable.WATCH, new Metadata())).isNull();
    }

    @Test
    void admitsATokenOfTheLongestSize() {
        Metadata.Key<String> token = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
        Metadata headers = new Metadata();

        headers.put(token, "t".repeat(65_536));
        assertThat(admission.refusal(RpcTable.WATCH, headers)).isNull();
    }

    @Test
    void usesNoLongClientVersionAsALabel() {
        List<String> labels = new ArrayList<>();
        Metrics metrics = (Metrics) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Metrics.class}, (proxy, method, arguments) -> {
                    labels.add(((String[]) arguments[2])[3]);
                    return method.invoke(Metrics.NONE, arguments);
                });
        ClientVersionCounters counters = new ClientVersionCounters(metrics, "unary");

        counters.count(version("3".repeat(65).getBytes(StandardCharsets.UTF_8)));
        counters.count(version("3.7".getBytes(StandardCharsets.UTF_8)));

        assertThat(labels).containsExactly("unknown", "3.7");
    }

    private static Metadata version(byte[] value) {
        return InternalMetadata.newMetadata("client-api-version".getBytes(StandardCharsets.US_ASCII), value);
    }
}
