/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.durability;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.harness.ClusterProcess;
import dev.quorate.tests.harness.Rpc;
import dev.quorate.wire.etcdserverpb.HashKVRequest;
import dev.quorate.wire.etcdserverpb.HashKVResponse;
import dev.quorate.wire.etcdserverpb.PutRequest;
import dev.quorate.wire.etcdserverpb.PutResponse;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/** Clients of a cluster in a fault test, with the history against which their responses are checked. */
final class Workload implements AutoCloseable {
    /**
     * Intensity of the load.
     *
     * @param clients number of concurrent clients
     * @param pause pause of a client before each request
     * @param responseMillisMax time after which a client tries the next member
     * @param revisions number of revisions before and after each fault
     */
    record Pace(int clients, Duration pause, int responseMillisMax, int revisions) {}

    /** A fault, after which all members run again. */
    interface Injection {
        void run() throws IOException, InterruptedException;
    }

    private final Pace pace;
    private final History history = new History();
    private final Set<Long> leases = new HashSet<>();
    private final AtomicLong knownRevision = new AtomicLong(1);
    private final List<ManagedChannel> channels = new ArrayList<>();
    private int writes;
    /** Requests since the last check, and earlier ones whose outcome is still unknown. */
    private List<RecordedRequest> recorded = new ArrayList<>();

    Workload(ClusterProcess cluster, Pace pace) {
        this.pace = pace;
        cluster.members().forEach(member -> channels.add(Rpc.channel(member.endpoint())));
    }

    History history() {
        return history;
    }

    /** Returns the channel to a member, which connects without delay. */
    ManagedChannel channel(int member) {
        channels.get(member).resetConnectBackoff();
        return channels.get(member);
    }

    /**
     * Injects a fault under load. Then checks a random member against all responses, and compares all members.
     *
     * @return the number of checked responses
     */
    int round(String name, Injection fault, Random random) throws IOException, InterruptedException {
        load(name, fault, random);
        writeThroughEachMember();
        ManagedChannel one = channels.get(random.nextInt(channels.size()));
        int checked = new RecoveryCheck(one, history, leases, random).check(recorded, knownRevision.get());
        assertSameHash();
        recorded = new ArrayList<>(
                recorded.stream().filter(each -> !each.hasResponse()).toList());
        return checked;
    }

    /** Runs clients against the cluster and injects the fault while they are active. */
    private void load(String name, Injection fault, Random random) throws IOException, InterruptedException {
        AtomicBoolean open = new AtomicBoolean(true);
        List<Long> remainingLeases = leases.stream().sorted().toList();
        List<Client> clients = new ArrayList<>();
        List<Thread> threads = new ArrayList<>();
        ConcurrentLinkedQueue<Throwable> failures = new ConcurrentLinkedQueue<>();
        for (int i = 0; i < pace.clients(); i++) {
            List<Long> ownLeases = List.copyOf(remainingLeases.subList(
                    i * remainingLeases.size() / pace.clients(), (i + 1) * remainingLeases.size() / pace.clients()));
            ClusterConnection connection = new ClusterConnection(channels, i, open::get, pace);
            Random own = new Random(random.nextLong());
            Client client = new Client(connection, name + "c" + i, own, knownRevision, history, ownLeases, false);
            Thread thread = new Thread(client::run, name + "c" + i);
            thread.setUncaughtExceptionHandler((which, failure) -> failures.add(failure));
            clients.add(client);
            threads.add(thread);
        }
        threads.forEach(Thread::start);
        try {
            awaitMore(pace.revisions());
            fault.run();
            awaitMore(pace.revisions());
        } finally {
            open.set(false);
            for (Thread thread : threads) {
                thread.join();
            }
        }
        assertThat(failures).as("failures of clients").isEmpty();
        clients.forEach(client -> recorded.addAll(client.recorded()));
    }

    void awaitMore(int revisions) throws InterruptedException {
        long target = knownRevision.get() + revisions;
        Conditions.await(revisions + " more revisions", () -> knownRevision.get() >= target);
    }

    /** Writes through each member, so that all proposals forwarded earlier are applied first. */
    private void writeThroughEachMember() {
        for (int member = 0; member < channels.size(); member++) {
            write(member, "settled", 0);
        }
    }

    /** Puts a key through a member until it confirms that, and returns the unique value. */
    ByteString write(int member, String key, int paddingBytes) {
        return Conditions.retry(
                        "a write through member " + member,
                        () -> tryWrite(member, key, paddingBytes),
                        Optional::isPresent)
                .orElseThrow();
    }

    /** Puts a key once, and returns the unique value if the member has confirmed it. */
    Optional<ByteString> tryWrite(int member, String key, int paddingBytes) {
        byte[] padding = new byte[paddingBytes];
        new Random(writes).nextBytes(padding); // the engines compress zeroes
        PutRequest put = PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8("write " + writes++ + ";").concat(ByteString.copyFrom(padding)))
                .build();
        long revisionMin = knownRevision.get();
        try {
            PutResponse response = (PutResponse) Rpc.call(channel(member), put, pace.responseMillisMax() * 5 / 2);
            knownRevision.accumulateAndGet(response.getHeader().getRevision(), Math::max);
            recorded.add(new RecordedRequest(put, response, revisionMin));
            return Optional.of(put.getValue());
        } catch (StatusRuntimeException e) {
            recorded.add(new RecordedRequest(put, null, revisionMin));
            return Optional.empty();
        }
    }

    private void assertSameHash() throws InterruptedException {
        HashKVRequest request =
                HashKVRequest.newBuilder().setRevision(history.revision()).build();
        for (ManagedChannel channel : channels) {
            int hash = hash(channel, request);
            assertThat(hash)
                    .as("key-value hash of member %d", channels.indexOf(channel))
                    .isEqualTo(history.hash(history.revision()));
        }
    }

    /** Retries the request, because a lagging member rejects a revision that it has not applied yet. */
    private static int hash(ManagedChannel channel, HashKVRequest request) throws InterruptedException {
        return Conditions.retry("a hash", () -> tryHash(channel, request), OptionalInt::isPresent)
                .orElseThrow();
    }

    private static OptionalInt tryHash(ManagedChannel channel, HashKVRequest request) {
        try {
            return OptionalInt.of(((HashKVResponse) Rpc.call(channel, request)).getHash());
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() != Status.Code.OUT_OF_RANGE) {
                throw e;
            }
            return OptionalInt.empty();
        }
    }

    /** Returns the failure on one line, because the summary of a test run shows only the first line. */
    static String oneLine(Throwable failure) {
        String text = failure.toString().replaceAll("\\s+", " ");
        return text.substring(0, Math.min(text.length(), 1000));
    }

    @Override
    public void close() {
        channels.forEach(ManagedChannel::shutdownNow);
    }
}
