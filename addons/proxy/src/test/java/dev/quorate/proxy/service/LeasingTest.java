/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.seed.TestSeed;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two proxies that share a leasing prefix. */
class LeasingTest {
    private static final Bytes KEY = Bytes.utf8("k0");
    private static final int CACHED_KEYS = 4;

    private final long seed = TestSeed.VALUE;
    private final Random random = new Random(seed);
    private final DelayedUpstream network = new DelayedUpstream(random);
    private final DelayedUpstream.Link readerLink = network.new Link();
    private final DelayedUpstream.Link writerLink = network.new Link();
    private final Leasing readerLeasing = start(network, readerLink);
    private final Kv reader = readerLeasing.wrap(readerLink.kv(), Leasing.ANONYMOUS);
    private final Kv writer = start(network, writerLink).wrap(writerLink.kv(), Leasing.ANONYMOUS);

    private static Leasing start(DelayedUpstream network, DelayedUpstream.Link link) {
        Leasing leasing = new Leasing(
                link.upstream(),
                network,
                network::nanos,
                DelayedUpstream.PREFIX,
                CACHED_KEYS * 1100,
                new MemoryShare(0).reservation());
        leasing.start();
        network.advance(100);
        return leasing;
    }

    @AfterEach
    void close() {
        network.close();
    }

    private <A> A finish(CompletableFuture<A> call) {
        network.advance(1000);
        assertThat(call).as("-Dquorate.seed=%d", seed).isDone();
        return call.join();
    }

    private static PutRequest put(String value) {
        return PutRequest.of(KEY, Bytes.utf8(value));
    }

    private CompletableFuture<RangeResponse> read() {
        return reader.range(RangeRequest.of(KEY));
    }

    private RangeResponse stored(RangeRequest request) {
        return network.member.kv().range(request).join();
    }

    @Test
    void answersWithoutMembersUntilTheLeaseExpires() {
        finish(writer.put(put("old")));
        finish(read());
        network.advance(200_000); // several TTLs
        readerLink.connected = false;
        CompletableFuture<PutResponse> write = writer.put(put("new"));

        network.advance(45_000);
        assertThat(write).isNotDone();
        assertThat(finish(read()).kvs().get(0).value().toUtf8()).isEqualTo("old");
        while (!write.isDone()) {
            network.advance(1);
        }
        assertThat(write).isCompleted();
        assertThatThrownBy(() -> finish(read())).hasMessageContaining("timed out");

        readerLink.connected = true;
        network.advance(15_000);
        assertThat(finish(read()).kvs().get(0).value().toUtf8()).isEqualTo("new");
        assertThat(read()).isCompleted();
    }

    @Test
    void countsAClaimInTheReservationOfItsReader() {
        ResponseMemory reservation = new ResponseMemory(new MemoryShare(1 << 20));
        CompletableFuture<RangeResponse> read = reader.within(reservation).range(RangeRequest.of(KEY));
        assertThat(readerLink.lastReservation).isSameAs(reservation);
        finish(read);
        assertThat(network.claims()).hasSize(1);
    }

    @Test
    void answersEachKindOfReadAsAMemberDoes() {
        finish(writer.put(put("old")));
        finish(writer.put(put("new")));
        RangeRequest plain = RangeRequest.of(KEY);
        for (RangeRequest request : List.of(
                plain.toBuilder().keysOnly(true).build(),
                plain.toBuilder().countOnly(true).build(),
                plain.toBuilder().limit(1).build(),
                plain.toBuilder().revision(2).build(),
                plain.toBuilder().modRevisions(9, 0).build(),
                RangeRequest.of(KeyRange.prefix(Bytes.utf8("k"))),
                RangeRequest.of(Bytes.utf8("missing")))) {
            assertThat(finish(reader.range(request))).as("%s", request).isEqualTo(stored(request));
        }
    }

    @Test
    void claimsNoKeyWithALeaseAndNoKeyForAUser() {
        finish(readerLeasing
                .wrap(readerLink.kv(), Caller.client("token", "", ""))
                .range(RangeRequest.of(KEY)));
        assertThat(network.claims()).isEmpty();

        long lease = network.member
                .leases()
                .grant(new LeaseGrantRequest(1000, 0))
                .join()
                .id();
        finish(writer.put(put("v").withLease(lease)));
        assertThat(finish(read()).count()).isEqualTo(1);
        assertThat(network.claims()).isEmpty();
    }

    @Test
    void releasesClaimsWhenTheCacheIsFullAndWhenItStops() {
        for (int i = 0; i < 3 * CACHED_KEYS; i++) {
            finish(reader.range(RangeRequest.of(Bytes.utf8("k" + i))));
        }
        assertThat(network.claims()).hasSize(CACHED_KEYS);
        finish(readerLeasing.stop());
        assertThat(network.claims()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void releasesAClaimThatWasRevokedWhileItWasDisconnected(boolean compacted) {
        finish(read());
        readerLink.connected = false;
        CompletableFuture<PutResponse> write = writer.put(put("v"));
        network.advance(3000);
        readerLink.compacted = compacted;
        readerLink.connected = true;
        network.advance(2000);

        finish(write);
        assertThat(finish(read()).count()).isEqualTo(1);
    }

    @Test
    void endsTheAttemptsOfACanceledWrite() {
        finish(read());
        readerLink.connected = false;
        writer.put(put("v")).cancel(false);
        network.advance(100_000);

        assertThat(network.claims()).isEmpty();
        assertThat(stored(RangeRequest.of(KEY)).count()).isZero();
    }

    /** A response from memory arrives at once, so it must equal the stored value at that moment. */
    @Test
    @Tag("slow")
    void neverAnswersWithAnOldValueUnderFaults() {
        int hits = 0;
        List<CompletableFuture<?>> writes = new ArrayList<>();
        readerLink.faulty = true;
        writerLink.faulty = true;
        for (int step = 0; step < 5000; step++) {
            Kv kv = random.nextBoolean() ? reader : writer;
            Bytes key = Bytes.utf8("k" + random.nextInt(CACHED_KEYS + 1));
            if (random.nextInt(30) == 0) {
                writes.add(write(kv, PutRequest.of(key, Bytes.utf8("v" + step))));
            } else {
                CompletableFuture<RangeResponse> response = kv.range(RangeRequest.of(key));
                if (response.isDone()) {
                    hits++;
                    assertThat(response.join().kvs())
                            .as("step %d, -Dquorate.seed=%d", step, seed)
                            .isEqualTo(stored(RangeRequest.of(key)).kvs());
                }
            }
            readerLink.connected = step < 3000 || step > 4000; // disconnected for about 100 s
            network.advance(random.nextInt(200));
        }
        network.advance(200_000);
        assertThat(hits).as("-Dquorate.seed=%d", seed).isGreaterThan(50);
        assertThat(writes)
                .as("-Dquorate.seed=%d", seed)
                .allMatch(CompletableFuture::isDone)
                .filteredOn(write -> !write.isCompletedExceptionally())
                .hasSizeGreaterThan(20);
    }

    private CompletableFuture<?> write(Kv kv, PutRequest put) {
        TxnRequest inElse = new TxnRequest(
                List.of(Compare.value(put.key(), CompareResult.EQUAL, Bytes.utf8("never"))), List.of(), List.of(put));
        return switch (random.nextInt(8)) {
            case 0 -> kv.deleteRange(DeleteRangeRequest.of(new KeyRange(put.key(), KeyRange.FROM_KEY)));
            case 1, 2 -> kv.txn(new TxnRequest(List.of(), List.of(inElse), List.of()));
            default -> kv.put(put);
        };
    }
}
