import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.etcd.jetcd.Election;
import io.etcd.jetcd.election.LeaderResponse;
import io.etcd.jetcd.support.Observers;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.CompletableFuture;

/** Makes calls with jetcd. The class Library in calls.py describes the input and output. */
record JetcdCalls(Client client, String id, ByteSequence key, CompletableFuture<Void> released) {
    private static final int TTL_SECONDS = 60;

    public static void main(String[] arguments) {
        String[] endpoints = Arrays.copyOfRange(arguments, 2, arguments.length);
        Map<String, JetcdCalls> calls = new HashMap<>();
        // A rollout can move a waiting lock call once per server, but jetcd retries only twice by default.
        ClientBuilder builder = Client.builder().endpoints(endpoints).retryMaxAttempts(endpoints.length);
        if (!arguments[0].isEmpty()) {
            builder.user(ByteSequence.from(arguments[0], UTF_8)).password(ByteSequence.from(arguments[1], UTF_8));
        }
        try (Client client = builder.build();
                Scanner input = new Scanner(System.in, UTF_8)) {
            while (input.hasNext()) {
                String id = input.next();
                String verb = input.next();
                ByteSequence key = ByteSequence.from(input.next(), UTF_8);
                JetcdCalls call =
                        calls.computeIfAbsent(id, unused -> new JetcdCalls(client, id, key, new CompletableFuture<>()));
                new Thread(() -> call.run(verb)).start();
            }
        }
    }

    private void run(String verb) {
        try {
            switch (verb) {
                case "watch" -> watch();
                case "lock" -> lock();
                case "campaign" -> campaign();
                case "observe" -> observe();
                case "release" -> released.complete(null);
                default -> throw new IllegalArgumentException("unknown verb " + verb);
            }
        } catch (RuntimeException e) {
            fail(e);
        }
    }

    private void watch() {
        client.getWatchClient()
                .watch(
                        key,
                        response -> response.getEvents()
                                .forEach(event -> print(event.getKeyValue().getValue())),
                        Throwable::printStackTrace, // jetcd also reports the errors after which it resumes
                        () -> fail("the watch has ended"));
    }

    private void lock() {
        var lock = client.getLockClient().lock(key, renewedLease()).join();
        hold();
        client.getLockClient().unlock(lock.getKey()).join();
    }

    private void campaign() {
        Election election = client.getElectionClient();
        var won = election.campaign(key, renewedLease(), key).join();
        hold();
        election.resign(won.getLeader()).join();
    }

    private void observe() {
        client.getElectionClient().observe(key, new Election.Listener() {
            @Override
            public void onNext(LeaderResponse response) {
                print(response.getKv().getValue());
            }

            @Override
            public void onError(Throwable error) {
                fail(error);
            }

            @Override
            public void onCompleted() {
                fail("the observation has ended");
            }
        });
    }

    private long renewedLease() {
        long lease = client.getLeaseClient().grant(TTL_SECONDS).join().getID();
        client.getLeaseClient().keepAlive(lease, Observers.observer(renewal -> {}));
        return lease;
    }

    private void hold() {
        print("acquired");
        released.join();
    }

    private void fail(Object cause) {
        print("failed: " + cause);
    }

    private void print(Object text) {
        System.out.println(id + " " + text);
    }
}
