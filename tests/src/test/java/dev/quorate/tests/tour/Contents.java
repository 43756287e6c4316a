/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.tour;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.harness.ClusterProcess;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;

/** All that a store has acknowledged on its tour, and the check that a server has it. */
final class Contents {
    static final String ROOT = "--user=root:secret";

    /** Large values make a move long enough to be interrupted. */
    private static final int LARGE_VALUES = 40;

    private static final int LARGE_VALUE_BYTES = 100_000;

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final Random random;
    private final Map<String, String> keys = new HashMap<>();
    private final Set<String> unacknowledgedKeys = new HashSet<>();
    private final Map<String, String> keyOfLease = new HashMap<>();
    private final Set<String> grantedLeases = new HashSet<>();
    private final List<String> users = new ArrayList<>();
    private long fencingToken;
    private int writes;

    Contents(long seed) {
        random = new Random(seed);
    }

    /** Fills a new store, and enables authentication. */
    void create(ServerProcess server) throws IOException, InterruptedException {
        for (int i = 0; i < LARGE_VALUES; i++) {
            byte[] value = new byte[LARGE_VALUE_BYTES];
            random.nextBytes(value);
            put(server, "", "large/" + i, Base64.getEncoder().encodeToString(value));
        }
        succeed(server.etcdctl("user", "add", "root:secret"));
        succeed(server.etcdctl("user", "grant-role", "root", "root"));
        succeed(server.etcdctl("auth", "enable"));
        extend(server);
    }

    /** Adds a user, a lease and keys, and sometimes revokes a lease or compacts the history. */
    void extend(ServerProcess server) throws IOException, InterruptedException {
        String user = "user" + users.size();
        asRoot(server, "role", "add", user);
        asRoot(server, "role", "grant-permission", user, "read", user + "/", "--prefix");
        asRoot(server, "user", "add", user + ":password");
        asRoot(server, "user", "grant-role", user, user);
        users.add(user);
        asRoot(server, "put", user + "/own", user);
        keys.put(user + "/own", user);

        String lease = asRoot(server, "lease", "grant", "36000").split(" ", -1)[1];
        asRoot(server, "put", "leased/" + lease, user, "--lease=" + lease);
        keys.put("leased/" + lease, user);
        grantedLeases.add(lease);
        keyOfLease.put(lease, "leased/" + lease);
        if (random.nextInt(4) == 0) {
            String revoked = new TreeSet<>(keyOfLease.keySet()).first();
            asRoot(server, "lease", "revoke", revoked);
            keys.remove(keyOfLease.remove(revoked));
        }
        lock(server);
        if (random.nextInt(4) == 0) {
            asRoot(server, "compact", Long.toString(fencingToken));
        }
    }

    /** Writes to a server until {@code stop} has ended it. */
    void writeUntilStopped(ServerProcess server, Runnable stop) throws Exception {
        String response = post(server, "", "auth/authenticate", "{\"name\":\"root\",\"password\":\"secret\"}");
        String token = response.replaceFirst("(?s).*\"token\":\"([^\"]*)\".*", "$1");
        int wanted = 1 + random.nextInt(20);
        AtomicInteger acknowledged = new AtomicInteger();
        FutureTask<IOException> writer = new FutureTask<>(() -> {
            while (true) {
                String key = "load/" + writes++;
                try {
                    fencingToken = Math.max(fencingToken, put(server, token, key, key));
                    acknowledged.incrementAndGet();
                } catch (IOException stopped) {
                    unacknowledgedKeys.add(key);
                    return stopped;
                }
            }
        });
        new Thread(writer, "tour-writer").start();
        Conditions.await("the writes before a stop", () -> writer.isDone() || acknowledged.get() >= wanted);
        boolean failedEarly = writer.isDone();
        stop.run();
        IOException failure = writer.get();
        if (failedEarly) {
            throw failure;
        }
    }

    /** Checks the keys, leases, users and permissions, and that a new lock has a higher token than all writes. */
    void check(ServerProcess server) throws IOException, InterruptedException {
        Map<String, String> stored = new HashMap<>();
        List<String> lines = ClusterProcess.retryUntilSuccess(() -> server.etcdctl(ROOT, "get", "", "--prefix"))
                .lines()
                .toList();
        for (int i = 0; i < lines.size(); i += 2) {
            stored.put(lines.get(i), lines.get(i + 1));
        }
        for (String key : unacknowledgedKeys) { // once such a write has been read, it must stay
            if (stored.containsKey(key)) {
                keys.put(key, key);
            }
        }
        assertEquals(new TreeSet<>(keys.keySet()), new TreeSet<>(stored.keySet()), "the keys");
        keys.forEach((key, value) -> assertTrue(value.equals(stored.get(key)), "the value of " + key));

        Set<String> leases =
                new HashSet<>(asRoot(server, "lease", "list").lines().toList());
        leases.retainAll(grantedLeases); // etcdctl leaves the lease of each lock to expire
        assertEquals(keyOfLease.keySet(), leases, "the leases");
        for (Map.Entry<String, String> lease : keyOfLease.entrySet()) {
            String state = asRoot(server, "lease", "timetolive", lease.getKey(), "--keys");
            assertTrue(state.contains("TTL(36000s)") && state.contains("[" + lease.getValue() + "]"), state);
        }

        for (String user : users) {
            String login = "--user=" + user + ":password";
            assertEquals(user + "/own\n" + user + "\n", succeed(server.etcdctl(login, "get", user + "/own")));
            assertRejected("permission denied", server.etcdctl(login, "get", "large/0"));
        }
        assertRejected("user name is empty", server.etcdctl("get", "", "--prefix"));
        assertRejected("user name is empty", server.etcdctl("put", "anonymous", "write"));
        lock(server);
    }

    private void lock(ServerProcess server) throws IOException, InterruptedException {
        long token = Long.parseLong(
                asRoot(server, "lock", "job", "printenv", "ETCD_LOCK_REV").strip());
        assertTrue(token > fencingToken, "the fencing token " + token + " follows " + fencingToken);
        fencingToken = token;
    }

    /** Returns the revision of the write. */
    private long put(ServerProcess server, String token, String key, String value)
            throws IOException, InterruptedException {
        String response =
                post(server, token, "kv/put", "{\"key\":\"" + base64(key) + "\",\"value\":\"" + base64(value) + "\"}");
        keys.put(key, value);
        return Long.parseLong(response.replaceFirst("(?s).*\"revision\":\"([0-9]+)\".*", "$1"));
    }

    /** Uses the JSON gateway, since etcdctl would wait for a stopped server until its timeout. */
    private String post(ServerProcess server, String token, String path, String body)
            throws IOException, InterruptedException {
        HttpRequest.Builder request = HttpRequest.newBuilder(
                        URI.create(ServerCommand.url(server.port()) + "/v3/" + path))
                .timeout(Duration.ofMinutes(1))
                .POST(HttpRequest.BodyPublishers.ofString(body));
        if (!token.isEmpty()) {
            request.header("Authorization", token);
        }
        HttpResponse<String> response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() != 200) {
            throw new IOException(path + ": " + response.body());
        }
        return response.body();
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
    }

    private static String asRoot(ServerProcess server, String... command) throws IOException, InterruptedException {
        List<String> words = new ArrayList<>(List.of(ROOT, "--command-timeout=30s", "--dial-timeout=30s"));
        words.addAll(List.of(command));
        return succeed(server.etcdctl(words.toArray(String[]::new)));
    }

    private static String succeed(Program program) {
        assertEquals(0, program.exitCode(), program.err());
        return program.out();
    }

    private static void assertRejected(String reason, Program program) {
        assertNotEquals(0, program.exitCode(), program.out());
        assertEquals("", program.out());
        assertTrue(program.err().contains(reason), program.err());
    }
}
