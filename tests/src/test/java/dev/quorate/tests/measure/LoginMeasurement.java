/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.measure;

import com.google.protobuf.ByteString;
import dev.quorate.tests.auth.LoginClient;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import dev.quorate.tests.v3.AuthRequests;
import dev.quorate.tests.v3.Call;
import dev.quorate.tests.v3.Connection;
import dev.quorate.tests.v3.PendingCall;
import dev.quorate.wire.etcdserverpb.AuthenticateRequest;
import dev.quorate.wire.etcdserverpb.PutRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;

/**
 * Measures logins, puts during an attack with wrong passwords, and the cost of authentication, at real etcd and Quorate
 * in turn. Started by {@code dev/measure/logins}.
 */
final class LoginMeasurement {
    private static final int USERS = 100;
    private static final int ATTACKERS = 50;
    private static final String PASSWORD = "right";

    private final long millis;
    private final Map<String, List<Double>> figures = new LinkedHashMap<>();

    private LoginMeasurement(long millis) {
        this.millis = millis;
    }

    /**
     * Prints the figures.
     *
     * @param arguments number of rounds, and seconds per measurement
     */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        int rounds = Integer.parseInt(arguments[0]);
        LoginMeasurement measurement = new LoginMeasurement(Long.parseLong(arguments[1]) * 1000);
        Map<String, Path> programs = new LinkedHashMap<>();
        programs.put("etcd", TestPrograms.etcdProgramOrSkip("etcd"));
        programs.put("quorate", TestPrograms.quorate());
        for (int round = 0; round < rounds; round++) {
            for (Map.Entry<String, Path> program : programs.entrySet()) {
                measurement.measure(program.getKey(), program.getValue());
            }
        }
        measurement.figures.forEach((name, values) -> System.out.printf(
                "%-45s median %10.1f   of %s%n",
                name,
                values.stream().sorted().toList().get(values.size() / 2),
                values.stream().map("%.1f"::formatted).toList()));
    }

    private void measure(String name, Path program) throws IOException, InterruptedException {
        Path work = Files.createTempDirectory("quorate-logins");
        try (ServerProcess server = ServerProcess.start(program, work, List.of());
                Connection connection = new Connection(server.endpoint())) {
            LoginClient client = new LoginClient(connection);
            puts(connection, "", 100); // warms the server up
            puts(connection, "", 100);
            puts(name + ": puts/s, authentication off", server, connection, "");
            for (int i = 0; i < USERS; i++) {
                client.send(AuthRequests.add("user" + i, PASSWORD), "");
            }
            client.enable(PASSWORD);
            String token = client.logIn("root", PASSWORD);
            puts(name + ": puts/s, authentication on", server, connection, token);
            add(
                    name + ": logins/s, one user",
                    run(10, i -> send(connection, logIn("root", PASSWORD))).perSecond());
            add(
                    name + ": logins/s, 100 users",
                    run(10, i -> send(connection, logIn("user" + i % USERS, PASSWORD)))
                            .perSecond());
            add(name + ": p99 of puts, ms", puts(connection, token, 4).percentileMillis(99));
            attack(name, server, connection, token);
        }
    }

    /** Measures puts of one connection while other connections send wrong passwords, all different. */
    private void attack(String name, ServerProcess server, Connection connection, String token) {
        List<Connection> attackers = new ArrayList<>();
        for (int i = 0; i < ATTACKERS; i++) {
            attackers.add(new Connection(server.endpoint()));
        }
        ClosedLoop attack = new ClosedLoop(
                ATTACKERS, i -> send(attackers.get(i % ATTACKERS), logIn("user" + i % USERS, "wrong" + i)));
        attack.start();
        ClosedLoop.Result puts = puts(connection, token, 4);
        add(name + ": p99 of puts during the attack, ms", puts.percentileMillis(99));
        add(name + ": puts/s during the attack", puts.perSecond());
        ClosedLoop.Result logins = run(1, i -> send(connection, logIn("root", PASSWORD)));
        add(name + ": p99 of right logins during the attack, ms", logins.percentileMillis(99));
        add(name + ": wrong passwords/s", attack.stop().perSecond());
        attackers.forEach(Connection::close);
    }

    private void puts(String label, ServerProcess server, Connection connection, String token) {
        Duration before = cpu(server);
        ClosedLoop.Result result = puts(connection, token, 100);
        add(label, result.perSecond());
        add(
                label.replace("puts/s", "CPU per put, us"),
                cpu(server).minus(before).toNanos() / 1e3 / result.count());
    }

    private static Duration cpu(ServerProcess server) {
        return server.handle().info().totalCpuDuration().orElse(Duration.ZERO);
    }

    private ClosedLoop.Result puts(Connection connection, String token, int clients) {
        return run(clients, i -> {
            Call put = Call.of(
                    Call.PUT,
                    PutRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8("key" + i % 10_000))
                            .setValue(ByteString.copyFrom(new byte[100]))
                            .build());
            return send(connection, token.isEmpty() ? put : put.withHeader("token", token));
        });
    }

    private ClosedLoop.Result run(int clients, IntFunction<PendingCall> request) {
        ClosedLoop loop = new ClosedLoop(clients, request);
        loop.start();
        CompletableFuture.runAsync(() -> {}, CompletableFuture.delayedExecutor(millis, TimeUnit.MILLISECONDS))
                .join();
        return loop.stop();
    }

    private static PendingCall send(Connection connection, Call call) {
        return connection.send(call);
    }

    private static Call logIn(String user, String password) {
        return Call.of(
                Call.AUTHENTICATE,
                AuthenticateRequest.newBuilder()
                        .setName(user)
                        .setPassword(password)
                        .build());
    }

    private void add(String name, double value) {
        figures.computeIfAbsent(name, _ -> new ArrayList<>()).add(value);
        System.out.printf("%-45s %10.1f%n", name, value);
    }
}
