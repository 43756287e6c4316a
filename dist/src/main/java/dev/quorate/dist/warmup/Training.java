/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.warmup;

import dev.quorate.Hold;
import dev.quorate.Quorate;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.Maintenance;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.StatusResponse;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** Sends the load of a new cluster to a member whose JVM records method profiles for an AOT cache (ADR 0040). */
final class Training {
    private static final int ROUNDS = 24;
    /** The recorded member alternates between leader and follower, since profiling of a method ends with C2. */
    private static final int ROUNDS_PER_ROLE = 4;

    private static final Duration LOAD_LIMIT = Duration.ofSeconds(75);
    private static final Duration RETRY_LIMIT = Duration.ofMinutes(5);
    private static final Bytes VALUE = Bytes.wrap(new byte[256]);

    private final TrainingCluster cluster;
    private final Future<?> retriesEnd = after(RETRY_LIMIT);

    private Training(TrainingCluster cluster) {
        this.cluster = cluster;
    }

    /** Takes the launcher of the server, and the JVM options of the recorded member. Runs in a temporary directory. */
    public static void main(String[] arguments) throws IOException, GeneralSecurityException, InterruptedException {
        TrainingCluster cluster = new TrainingCluster(arguments[0], arguments[1]);
        new Training(cluster).run();
        cluster.stopFirst();
    }

    private static Future<?> after(Duration time) {
        return new CompletableFuture<Boolean>().completeOnTimeout(true, time.toSeconds(), TimeUnit.SECONDS);
    }

    private void run() {
        try (Quorate first = cluster.connect(0);
                Quorate second = cluster.connect(1);
                Quorate third = cluster.connect(2)) {
            List<Quorate> members = List.of(first, second, third);
            retry(() -> members.forEach(member -> member.put("ready", "")));
            Future<?> end = after(LOAD_LIMIT);
            for (int i = 0; i < ROUNDS && (i <= ROUNDS_PER_ROLE || !end.isDone()); i++) {
                int round = i;
                int turn = round / ROUNDS_PER_ROLE;
                Quorate other = members.get(1 + turn / 2 % 2);
                retry(() -> {
                    moveLeader(members, turn % 2 == 0 ? first : other);
                    try (Quorate secure = cluster.connect(0);
                            Quorate plain = cluster.connectWithoutTls()) {
                        send(List.of(secure, plain, other), round);
                    }
                });
            }
        }
    }

    /** On a busy machine, requests time out and leaders change. */
    private void retry(Runnable step) {
        while (true) {
            try {
                step.run();
                return;
            } catch (RuntimeException e) {
                if (retriesEnd.isDone() || !cluster.isRunning()) {
                    throw e;
                }
            }
        }
    }

    private static void moveLeader(List<Quorate> members, Quorate next) {
        long id = next.services().maintenance().status().join().header().memberId();
        for (Quorate member : members) {
            Maintenance maintenance = member.services().maintenance();
            StatusResponse status = maintenance.status().join();
            if (status.leader() == status.header().memberId() && status.leader() != id) {
                maintenance.moveLeader(id).join();
            }
        }
    }

    private static void send(List<Quorate> clients, int round) {
        Quorate single = clients.get(round % 2);
        WarmUpLoad.send(single.services(), round);
        for (int i = 0; i < 10; i++) {
            single.update("single", old -> Integer.toString(round));
            single.put("single", "");
        }
        lock(single);
        lockOnTheServer(single.services());
        clients.stream()
                .map(client -> CompletableFuture.runAsync(
                        () -> lock(client), task -> new Thread(task, "quorate-training").start()))
                .toList()
                .forEach(CompletableFuture::join);
        List<CompletableFuture<?>> callers = new ArrayList<>();
        for (int i = 0; i < 90; i++) {
            callers.add(putAndGet(clients.get(i % clients.size()).services().kv(), i + "/" + round + "/"));
        }
        callers.forEach(CompletableFuture::join);
    }

    private static CompletableFuture<?> putAndGet(Kv kv, String prefix) {
        RangeRequest get = RangeRequest.of(Bytes.utf8(prefix + 0));
        CompletableFuture<?> calls = kv.range(get.toBuilder().serializable(true).build());
        for (int i = 0; i < 10; i++) {
            PutRequest put = PutRequest.of(Bytes.utf8(prefix + i), VALUE);
            calls = calls.thenCompose(previous -> kv.put(put));
        }
        return calls.thenCompose(previous -> kv.range(get));
    }

    private static void lock(Quorate client) {
        try {
            for (int i = 0; i < 6; i++) {
                client.tryLock("lock", Duration.ofSeconds(5)).ifPresent(Hold::close);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static void lockOnTheServer(Services member) {
        long lease = member.leases().grant(new LeaseGrantRequest(60, 0)).join().id();
        member.locks()
                .lock(Bytes.utf8("service" + lease), lease)
                .thenCompose(held -> member.locks().unlock(held.key()))
                .orTimeout(20, TimeUnit.SECONDS)
                .join();
    }
}
