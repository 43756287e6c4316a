/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.PutRequest;
import dev.quorate.raft.simulation.Violation;
import dev.quorate.recipe.Role;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * A {@link SlowClient} that holds one lock gets a {@link Crowd} of threads, and then its member pauses. The client must
 * serve each thread, lose no hold, and deliver the changes that follow the pause. With ten times the threads, it may
 * send at most twelve times the requests and bytes.
 *
 * <p>The seed chooses the client's speed, whether it knows all members or one, whether that one leads, and when the
 * pause begins. Each phase has a minimum length, so that periodic traffic has the same time in crowds of both sizes.
 */
final class CrowdSimulation implements AutoCloseable {
    private static final int FEW = 100;
    private static final int GROWTH_MAX = 12;
    private static final int SEMAPHORE_PERMITS = 10;
    private static final int TICK_MILLIS = 10;
    private static final int PAUSE_MILLIS = 4_000;
    private static final int PHASE_MILLIS_MIN = 15_000; // longer than the TTL and the timeout
    private static final int PHASE_MILLIS_MAX = 60_000;
    private static final int SERIAL_MILLIS_MAX = 300; // for each thread that must wait for an earlier one

    /** What each thread of the crowd does. */
    enum Kind {
        DISTINCT_LOCKS,
        CLAIMED_KEYS,
        READERS,
        READERS_BEHIND_A_WRITER,
        FREE_PERMITS,
        ONE_LOCK,
        ONE_SEMAPHORE,
        VIEWS,
        WATCHES
    }

    private final Kind kind;
    private final int size;
    private final Random choices;
    private final ServerSimulation cluster;
    private final SlowClient client;
    private final SlowClient fastClient;
    private final List<Traffic> traffic = new ArrayList<>();

    private CrowdSimulation(long seed, Kind kind, int size) {
        this.kind = kind;
        this.size = size;
        choices = new Random(seed * 0x9E3779B97F4A7C15L + kind.ordinal()); // the first draws of near seeds are alike
        cluster = ServerSimulation.withPlannedChanges(3 * seed + 1); // three members, and no fault of their own
        ServerMember leader = cluster.awaitLeader().host();
        List<ServerMember> all = cluster.members();
        ServerMember member = choices.nextBoolean() ? leader : all.get((all.indexOf(leader) + 1) % all.size());
        long callNanos = (3_000 + choices.nextInt(3_000)) * 1_000L;
        client = new SlowClient(cluster, choices.nextBoolean() ? all : List.of(member), callNanos);
        fastClient = new SlowClient(cluster, all, 0);
    }

    /** Runs a small crowd and a tenfold one, and returns the traffic of both. */
    static String run(long seed, Kind kind) {
        List<Traffic> few = run(seed, kind, FEW);
        List<Traffic> many = run(seed, kind, 10 * FEW);
        for (int phase = 0; phase < few.size(); phase++) {
            Traffic small = few.get(phase);
            Traffic large = many.get(phase);
            if (large.requests() > GROWTH_MAX * small.requests() || large.bytes() > GROWTH_MAX * small.bytes()) {
                throw new Violation("traffic grows linearly with a crowd", kind, "phase " + phase, small, large);
            }
        }
        return kind + ": " + few.getLast() + "; tenfold: " + many.getLast();
    }

    /** Returns the traffic from the start until the end of each phase. */
    private static List<Traffic> run(long seed, Kind kind, int size) {
        try (CrowdSimulation simulation = new CrowdSimulation(seed, kind, size)) {
            simulation.run();
            return simulation.traffic;
        }
    }

    private void run() {
        Crowd older = new Crowd(client);
        Crowd writer = new Crowd(fastClient);
        older.lock("older", Role.LOCK);
        writer.lock("crowd-written", Role.LOCK);
        await("a free lock is granted", older, PHASE_MILLIS_MAX, () -> older.served() + writer.served() == 2);

        Crowd crowd = new Crowd(client);
        for (int i = 0; i < size; i++) {
            start(crowd, i);
        }
        pass(PHASE_MILLIS_MIN);
        if (kind == Kind.READERS_BEHIND_A_WRITER) {
            cluster.rules().require(crowd.served() == 0, "no reader holds beside a writer", crowd);
            writer.close();
            pass(PHASE_MILLIS_MIN);
        }
        int holders = kind == Kind.ONE_LOCK ? 1 : kind == Kind.ONE_SEMAPHORE ? SEMAPHORE_PERMITS : size;
        await("a slow client serves its crowd", crowd, PHASE_MILLIS_MAX, () -> crowd.served() >= holders);
        traffic.add(client.traffic.copy());

        pass(choices.nextInt(PAUSE_MILLIS));
        pause();
        pass(PHASE_MILLIS_MIN);
        for (int i = 0; i < crowd.subscriptions(); i++) {
            write(crowd, i);
        }
        await("each subscription recovers from a pause", crowd, PHASE_MILLIS_MAX, crowd::isNotified);
        cluster.rules().require(crowd.served() == holders, "no more threads hold than may share a name", crowd);
        traffic.add(client.traffic.copy());

        crowd.close();
        pass(PHASE_MILLIS_MIN);
        int serialMillis = SERIAL_MILLIS_MAX * size / holders;
        await("each waiter is served, and a crowd ends", crowd, PHASE_MILLIS_MAX + serialMillis, crowd::isEnded);
        traffic.add(client.traffic.copy());
        older.close();
        writer.close();
        await("a released key is gone", older, PHASE_MILLIS_MAX, () -> older.isEnded() && writer.isEnded());
        List<KeyValue> left = cluster.revisions()
                .range(KeyRange.prefix(Bytes.utf8("crowd")), cluster.revisions().last());
        cluster.rules().require(left.isEmpty(), "no key is left after a crowd has closed", left);
    }

    private void start(Crowd crowd, int number) {
        String suffix = Integer.toString(10_000 + number); // as long in a small crowd as in a large one
        switch (kind) {
            case DISTINCT_LOCKS -> crowd.lock("crowd" + suffix, Role.LOCK);
            case CLAIMED_KEYS -> crowd.claim("crowd" + suffix);
            case READERS -> crowd.lock("crowd", Role.READ);
            case READERS_BEHIND_A_WRITER -> crowd.lock("crowd-written", Role.READ);
            case FREE_PERMITS -> crowd.lock("crowd", Role.permit(10 * FEW));
            case ONE_LOCK -> crowd.lock("crowd", Role.LOCK);
            case ONE_SEMAPHORE -> crowd.lock("crowd", Role.permit(SEMAPHORE_PERMITS));
            case VIEWS -> crowd.view(prefix(number));
            case WATCHES -> crowd.watch(prefix(number));
        }
    }

    private static String prefix(int number) {
        return "seen" + (10_000 + number) + "/";
    }

    /** Changes the range of a subscription. All writes together take the same time in crowds of both sizes. */
    private void write(Crowd crowd, int number) {
        CompletableFuture<?> put = fastClient.services.kv().put(PutRequest.of(Bytes.utf8(prefix(number)), Bytes.EMPTY));
        fastClient.when(put, (_, failure) -> cluster.rules().require(failure == null, "a write succeeds", crowd));
        if (number % (size / FEW) == 0) {
            pass(TICK_MILLIS);
        }
    }

    /** Pauses the member that the client uses. */
    private void pause() {
        ServerMember used = client.usedMember();
        used.paused(true);
        cluster.network().parkMessagesToPausedMembers();
        pass(PAUSE_MILLIS);
        used.paused(false);
        cluster.network().unpark();
    }

    private void await(String rule, Crowd crowd, int millisMax, BooleanSupplier condition) {
        for (int millis = 0; !condition.getAsBoolean(); millis += TICK_MILLIS) {
            cluster.rules().require(millis < millisMax, rule, crowd, client);
            pass(TICK_MILLIS);
        }
    }

    private void pass(int millis) {
        for (int passed = 0; passed < millis; passed += TICK_MILLIS) {
            cluster.pass(TICK_MILLIS);
            client.proceed();
            fastClient.proceed();
        }
    }

    @Override
    public void close() {
        cluster.close();
    }
}
