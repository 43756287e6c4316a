/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.tests.client.Results.get;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.model.AuthUserAddRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.rpc.MaintenanceMethods;
import dev.quorate.client.channel.CallOptions;
import dev.quorate.client.channel.Channel;
import dev.quorate.raft.spi.FakeDatabase;
import dev.quorate.raft.spi.SharedLog;
import dev.quorate.raft.spi.SharedLogException;
import dev.quorate.raft.spi.contract.FreePort;
import dev.quorate.server.embed.EmbeddedMember;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Calls each kind of endpoint of an instance whose reload has installed the empty store, and cannot replay {@code auth
 * enable}. The simulation {@code database} covers the kinds of calls and of credentials.
 */
@Tag("slow")
@Timeout(120)
class StuckReloadTest {
    private static final String KEY = "{\"key\":\"YQ==\"}";
    private static final String ROOT =
            "Basic " + Base64.getEncoder().encodeToString("root:secret".getBytes(StandardCharsets.UTF_8));

    private final FakeDatabase database = new FakeDatabase();
    private final CompletableFuture<Boolean> installed = new CompletableFuture<>();
    private final String url = "http://127.0.0.1:" + FreePort.next();
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private volatile boolean stuck;

    /** Returns a connection that cannot read the first rows while the reload is to be stuck. */
    private SharedLog connect() {
        SharedLog log = database.connect();
        return (SharedLog) Proxy.newProxyInstance(
                SharedLog.class.getClassLoader(), new Class<?>[] {SharedLog.class}, (proxy, method, arguments) -> {
                    if (stuck && method.getName().equals("read") && arguments[0].equals(SharedLog.Position.ORIGIN)) {
                        installed.complete(true);
                        return CompletableFuture.failedFuture(
                                new SharedLogException(SharedLogException.Kind.UNAVAILABLE, "no answer", "wait"));
                    }
                    return method.invoke(log, arguments);
                });
    }

    /** Returns the status and the first line of the response. An empty body makes a GET request. */
    private CompletableFuture<String> send(String path, String body, String authorization) {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(url + path));
        if (!body.isEmpty()) {
            request.POST(HttpRequest.BodyPublishers.ofString(body));
        }
        if (!authorization.isEmpty()) {
            request.header("Authorization", authorization);
        }
        return http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofLines())
                .thenApplyAsync(
                        response -> {
                            try (Stream<String> lines = response.body()) {
                                return response.statusCode() + " "
                                        + lines.findFirst().orElse("");
                            }
                        },
                        task -> new Thread(task).start());
    }

    /** Asks for the status without a login, and without requiring a leader. */
    private static CompletableFuture<StatusCode> status(Channel channel) {
        CompletableFuture<StatusCode> code = new CompletableFuture<>();
        CallOptions options = new CallOptions(Map.of(), Results.PATIENCE.toNanos(), ResponseMemory.UNLIMITED);
        channel.start(MaintenanceMethods.STATUS, options, Bytes.EMPTY, new Channel.Listener() {
            @Override
            public void onResponse(Bytes response) {
                code.complete(StatusCode.OK);
            }

            @Override
            public void onEnd(@Nullable EtcdException failure, boolean unprocessed) {
                code.complete(failure == null ? StatusCode.OK : failure.code());
            }
        });
        return code;
    }

    private void loseAWrite(EmbeddedMember member) {
        get(member.auth().userAdd(AuthUserAddRequest.of("root", "secret")));
        get(member.auth().userGrantRole("root", "root"));
        get(member.auth().enable());
        FakeDatabase.Tables backup = database.backup();
        get(member.kv().put(PutRequest.of(Bytes.utf8("lost"), Bytes.EMPTY)));
        stuck = true;
        database.restore(backup);
        get(installed);
    }

    @Test
    void admitsNoCallerUntilTheInstanceHasCaughtUp() {
        try (EmbeddedMember member = EmbeddedMember.inMemory()
                        .database(this::connect)
                        .settings(Map.of("enable-v2", "true", "enable-console", "true", "bcrypt-cost", "4"))
                        .listen(url)
                        .start();
                Channel channel = ChannelKind.GRPC_JAVA.open(URI.create(url).getAuthority())) {
            get(channel.connect());
            loseAWrite(member);

            CompletableFuture<StatusCode> grpc = status(channel);
            Map<String, CompletableFuture<String>> v3 = new LinkedHashMap<>();
            Map.of(
                            "/v3/maintenance/alarm",
                            "{\"action\":\"ACTIVATE\",\"memberID\":1,\"alarm\":\"CORRUPT\"}",
                            "/v3/maintenance/snapshot",
                            "{}",
                            "/v3/kv/range",
                            KEY,
                            "/v3/watch",
                            "{\"create_request\":" + KEY + "}",
                            "/v3/lease/keepalive",
                            "{\"ID\":1}",
                            "/v3/auth/authenticate",
                            "{\"name\":\"root\",\"password\":\"secret\"}",
                            "/console/members",
                            "",
                            "/quotas",
                            "")
                    .forEach((path, body) -> v3.put(path, send(path, body, "")));
            List<String> v2Paths = List.of("/v2/members", "/v2/machines", "/v2/keys/", "/v2/auth/users");
            var v2 = v2Paths.stream().map(path -> send(path, "", "")).toList();

            assertThat(get(send("/livez", "", ""))).startsWith("200 ");
            assertThat(get(send("/metrics", "", ""))).startsWith("200 ");
            assertThat(get(grpc)).isEqualTo(StatusCode.UNAVAILABLE);
            v3.forEach((path, response) -> assertThat(get(response)).as(path).startsWith("503 "));
            // As without a leader.
            assertThat(v2).allSatisfy(response -> assertThat(get(response)).startsWith("500 "));

            var ofRoot = v2Paths.stream().map(path -> send(path, "", ROOT)).toList();
            var anonymous = Stream.concat(v2Paths.stream(), Stream.of("/console/members", "/quotas"))
                    .map(path -> send(path, "", ""))
                    .toList();
            get(send("/livez", "", "")); // lets the other requests arrive
            stuck = false;

            assertThat(ofRoot).allSatisfy(response -> assertThat(get(response)).startsWith("200 "));
            assertThat(anonymous)
                    .allSatisfy(response -> assertThat(get(response)).startsWith("401 "));
            assertThat(get(status(channel))).isEqualTo(StatusCode.INVALID_ARGUMENT);
        }
    }
}
