/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.inbound.Caller;
import dev.quorate.api.security.Tls;
import dev.quorate.api.security.TlsProtocols;
import dev.quorate.api.transport.HttpSettings;
import dev.quorate.api.transport.KeepAlive;
import dev.quorate.api.transport.ListenerSettings;
import dev.quorate.wire.rpc.Rpc;
import dev.quorate.wire.rpc.RpcTable;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** The transport serves every RPC with the services of its caller. */
@ParameterizedClass
@EnumSource(FakeMember.Route.class)
class CallerTest {
    private final FakeMember.Route route;

    CallerTest(FakeMember.Route route) {
        this.route = route;
    }

    static final char[] PASSWORD = "password".toCharArray();

    private static Metadata headers(String... namesAndValues) {
        Metadata headers = new Metadata();
        for (int i = 0; i < namesAndValues.length; i += 2) {
            headers.put(Metadata.Key.of(namesAndValues[i], Metadata.ASCII_STRING_MARSHALLER), namesAndValues[i + 1]);
        }
        return headers;
    }

    /** Sends an empty request and waits for the end of the call, which fails because no service method is set. */
    private static void call(Channel channel, Rpc rpc, Metadata headers) {
        CompletableFuture<Status> closed = new CompletableFuture<>();
        ClientCall<byte[], byte[]> call = channel.newCall(
                FakeMember.method(
                        rpc.name(), MethodType.valueOf(rpc.method().kind().name())),
                CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        closed.complete(status);
                    }
                },
                headers);
        call.request(2);
        call.sendMessage(new byte[0]);
        call.halfClose();
        closed.orTimeout(30, TimeUnit.SECONDS).join();
    }

    @Test
    void identifiesTheCallerOfEveryRpcByItsToken() throws IOException {
        try (FakeMember member = new FakeMember(route)) {
            for (Rpc rpc : RpcTable.ALL) {
                member.callers.clear();
                call(member.channel(), rpc, headers("token", "t1", "authorization", "t2"));

                assertThat(member.callers).as(rpc.name()).singleElement().satisfies(caller -> {
                    assertThat(caller.trusted()).isFalse();
                    assertThat(caller.token()).isEqualTo("t1");
                    assertThat(caller.certificateName()).isEmpty();
                    assertThat(caller.address()).matches("127\\.0\\.0\\.1:[0-9]+");
                });
            }
        }
    }

    @Test
    void acceptsATokenInTheAuthorizationHeader() throws IOException {
        try (FakeMember member = new FakeMember(route)) {
            call(member.channel(), RpcTable.WATCH, headers("authorization", "Bearer t1"));
            call(member.channel(), RpcTable.WATCH, headers("authorization", "t2"));

            assertThat(member.callers).extracting(Caller::token).containsExactly("t1", "t2");
        }
    }

    @Test
    void buildsTheCallerOncePerConnectionIfThereIsNoToken() throws IOException {
        try (FakeMember member = new FakeMember(route)) {
            RpcTable.ALL.forEach(rpc -> call(member.channel(), rpc, headers()));

            Caller first = member.callers.get(0);
            assertThat(first.token()).isEmpty();
            assertThat(member.callers)
                    .hasSize(RpcTable.ALL.size())
                    .allSatisfy(caller -> assertThat(caller).isSameAs(first));
        }
    }

    @Test
    @Tag("slow")
    void identifiesTheCallerByItsClientCertificate(@TempDir Path folder) throws Exception {
        KeyStore keys = createKeys(folder.resolve("keys.p12"));
        KeyManagerFactory own = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        own.init(keys, PASSWORD);
        TrustManagerFactory trusted = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trusted.init(keys);
        Tls.Credentials credentials =
                new Tls.Credentials((X509ExtendedKeyManager) own.getKeyManagers()[0], (X509ExtendedTrustManager)
                        trusted.getTrustManagers()[0]);
        ListenerSettings settings = new ListenerSettings(
                List.of("https://127.0.0.1:0"),
                HttpSettings.DEFAULTS,
                new Tls(credentials, credentials, true, TlsProtocols.DEFAULTS),
                true,
                4096,
                100,
                KeepAlive.DEFAULTS);
        try (FakeMember member = new FakeMember(settings)) {
            ManagedChannel channel = NettyChannelBuilder.forAddress(member.address())
                    .sslContext(GrpcSslContexts.forClient()
                            .keyManager(own)
                            .trustManager(trusted)
                            .build())
                    .build();
            try {
                call(channel, RpcTable.WATCH, headers());
                call(channel, RpcTable.ALL.get(0), headers("token", "t1"));
            } finally {
                channel.shutdownNow();
            }

            assertThat(member.callers).extracting(Caller::certificateName).containsExactly("root", "root");
            assertThat(member.callers).extracting(Caller::token).containsExactly("", "t1");
        }
    }

    /** Creates a self-signed certificate, and a store that has it as key and as trusted certificate. */
    static KeyStore createKeys(Path file) throws IOException, GeneralSecurityException, InterruptedException {
        Path keytool = Path.of(System.getProperty("java.home"), "bin", "keytool");
        String command = keytool + " -genkeypair -alias own -keyalg EC -dname CN=root,O=Example -ext SAN=ip:127.0.0.1"
                + " -storetype PKCS12 -storepass password -keystore " + file;
        int exitCode = new ProcessBuilder(command.split(" "))
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start()
                .waitFor();
        assertThat(exitCode).isZero();
        KeyStore keys = KeyStore.getInstance("PKCS12");
        try (InputStream in = Files.newInputStream(file)) {
            keys.load(in, PASSWORD);
        }
        keys.setCertificateEntry("trusted", keys.getCertificate("own"));
        return keys;
    }
}
