/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.memory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.seed.TestSeed;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class RequestMemoryTest {
    private static final int MB = 1_000_000;

    /** Large requests may fill 3 MB of it. Medium and unfinished ones have a pool of half its size. */
    private static final int SHARE_BYTES = 8 * MB;

    private static final int MEDIUM_POOL_BYTES = SHARE_BYTES / 2;
    private static final int MEDIUM_REQUEST_BYTES = 100_000;
    private static final int SHORT_REQUEST_BYTES = 2000;

    private final MemoryShare share = new MemoryShare(SHARE_BYTES);
    private final RequestMemory memory = new RequestMemory(share);

    private final class Request extends RequestMemory.Reservation {
        private boolean displaced;
        private boolean admitted;

        Request(boolean unfinished) {
            super(memory);
            unfinished(unfinished);
        }

        @Override
        protected void displaced() {
            displaced = true;
        }

        @Override
        protected void admitted() {
            admitted = true;
        }
    }

    private Request waitingFor(long bytes) {
        Request request = new Request(true);
        request.await(bytes);
        return request;
    }

    @Test
    void admitsLargeRequestsInOrderAndOneThatExceedsTheShareAlone() {
        List<Request> requests = List.of(waitingFor(2 * MB), waitingFor(20 * MB), waitingFor(MB));
        assertThat(requests).map(request -> request.admitted).containsExactly(true, false, false);

        requests.get(0).close();

        assertThat(requests).map(request -> request.admitted).containsExactly(true, true, false);
        assertThat(new Request(false).grow(MEDIUM_REQUEST_BYTES)).isTrue();
    }

    @Test
    void displacesALargeRequestOnlyAfterItHasStalledAndThenPrefersTheNewest() {
        Request sending = waitingFor(MB);
        Request stalled = waitingFor(2 * MB);
        Request older = waitingFor(2 * MB);
        Request newer = waitingFor(2 * MB);
        int ticksToStall = 4;
        for (int tick = 0; tick < ticksToStall; tick++) {
            assertThat(stalled.displaced).isFalse();
            sending.arrived(200_000); // enough to count as progress
            memory.tick();
        }

        assertThat(stalled.displaced).isTrue();
        assertThat(share.refusals()).isPositive();
        assertThat(sending.displaced).isFalse();
        assertThat(newer.admitted).isTrue();
        assertThat(older.admitted).isFalse();
    }

    @Test
    void displacesTheOldestUnfinishedRequestAndKeepsRoomForShortOnes() {
        assertThat(new Request(false).grow(3 * MB)).isTrue();
        Request oldest = new Request(true);
        assertThat(oldest.grow(MEDIUM_REQUEST_BYTES)).isTrue();
        int requestsToDisplace = MEDIUM_POOL_BYTES / MEDIUM_REQUEST_BYTES; // the last one needs the oldest one's bytes
        for (int i = 0; i < requestsToDisplace; i++) {
            assertThat(oldest.displaced).isFalse();
            assertThat(new Request(false).grow(MEDIUM_REQUEST_BYTES)).isTrue();
        }

        assertThat(oldest.displaced).isTrue();
        assertThat(oldest.grow(1)).isFalse();
        assertThat(new Request(false).grow(MEDIUM_REQUEST_BYTES)).isFalse();
        assertThat(new Request(false).grow(SHORT_REQUEST_BYTES)).isTrue();
    }

    @Test
    void displacesShortUnfinishedRequestsOnlyIfThereAreMany() {
        int fewShortRequests = 900; // they fill less than half of the pool, so they are spared
        int mediumRequests = 100; // they overfill the pool, and displace each other
        int manyShortRequests = 3000; // they overfill the pool on their own
        Request renewal = new Request(true);
        assertThat(renewal.grow(150)).isTrue();
        for (int i = 0; i < fewShortRequests; i++) {
            assertThat(new Request(true).grow(SHORT_REQUEST_BYTES)).isTrue();
        }
        for (int i = 0; i < mediumRequests; i++) {
            assertThat(new Request(true).grow(MEDIUM_REQUEST_BYTES)).isTrue();
        }
        assertThat(renewal.displaced).isFalse();

        for (int i = 0; i < manyShortRequests; i++) {
            assertThat(new Request(true).grow(SHORT_REQUEST_BYTES)).isTrue();
        }
        assertThat(renewal.displaced).isTrue();
    }

    @Test
    void staysWithinTheShareAndReturnsEverythingAfterRandomUse() {
        for (long seed : TestSeed.range(20).toArray()) {
            Random random = new Random(seed);
            List<Request> requests = new ArrayList<>(List.of(new Request(false)));
            for (int step = 0; step < 3000; step++) {
                Request request = requests.get(random.nextInt(requests.size()));
                int bytes = 1 + random.nextInt(1 << random.nextInt(23));
                switch (random.nextInt(9)) {
                    case 0 -> requests.add(new Request(random.nextBoolean()));
                    case 1 -> request.await(bytes);
                    case 2 -> request.shrink(bytes);
                    case 3 -> request.unfinished(random.nextBoolean());
                    case 4 -> request.close();
                    case 5 -> memory.tick();
                    default -> request.grow(bytes);
                }
                assertThat(share.usedBytes()).as("seed %d", seed).isBetween(0L, share.limitBytes());
            }
            requests.forEach(Request::close);
            assertThat(share.usedBytes()).as("seed %d", seed).isZero();
        }
    }
}
