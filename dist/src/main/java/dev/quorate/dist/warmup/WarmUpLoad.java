/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.warmup;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.inbound.RangeStream;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.WatchCreateRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** The requests of the warm-up: many puts and gets, and a few of each other common kind. */
final class WarmUpLoad {
    private static final int KEYS = 1000;
    private static final int BURST = 32;
    private static final KeyRange ALL = KeyRange.prefix(Bytes.utf8("warm"));
    private static final Bytes KEY = Bytes.utf8("warm");
    private static final Bytes VALUE = Bytes.wrap(new byte[256]);

    private WarmUpLoad() {}

    /** Sends one round of requests, and returns the number of its puts and gets. */
    static int send(Services member, long round) {
        long revision =
                member.kv().put(PutRequest.of(KEY, VALUE)).join().header().revision();
        CompletableFuture<Void> created = new CompletableFuture<>();
        try (WatchStream watch = member.watches().open(() -> created.complete(null))) {
            watch.create(new WatchCreateRequest(ALL, revision, true, List.of(), true, 0, false));
            created.orTimeout(10, TimeUnit.SECONDS).join();
            int answered = putAndGet(member.kv(), round);
            list(member.kv(), revision);
            swapAndDelete(member.kv(), revision);
            useLease(member);
            member.cluster().memberList(true).join();
            member.maintenance().status().join();
            while (watch.poll() != null) {
                // the member sends further events only if these are read
            }
            return answered;
        }
    }

    private static int putAndGet(Kv kv, long round) {
        List<CompletableFuture<?>> calls = new ArrayList<>();
        for (int i = 0; i < BURST; i++) {
            Bytes key = Bytes.utf8("warm" + (round * BURST + i) * 7919 % KEYS);
            calls.add(kv.put(PutRequest.of(key, VALUE)));
            calls.add(kv.range(RangeRequest.of(key)));
        }
        calls.forEach(CompletableFuture::join);
        return calls.size();
    }

    private static void list(Kv kv, long revision) {
        RangeRequest page = RangeRequest.builder(ALL).limit(BURST).build();
        kv.range(page).join();
        kv.range(page.toBuilder().revision(revision).keysOnly(true).build()).join();
        RangeStream parts = kv.rangeStream(page).join();
        while (parts.next() != null) {
            // the stream ends after its last part
        }
    }

    private static void swapAndDelete(Kv kv, long revision) {
        TxnRequest swap = new TxnRequest(
                List.of(Compare.number(KEY, CompareTarget.MOD, CompareResult.EQUAL, revision)),
                List.of(PutRequest.of(KEY, VALUE).withPrevKv()),
                List.of(RangeRequest.of(KEY)));
        kv.txn(swap).join();
        kv.txn(swap).join(); // now the comparison fails
        kv.deleteRange(DeleteRangeRequest.of(RangeRequest.of(KEY).range())).join();
    }

    private static void useLease(Services member) {
        Leases leases = member.leases();
        long id = leases.grant(new LeaseGrantRequest(60, 0)).join().id();
        member.kv().put(PutRequest.of(KEY, VALUE).withLease(id)).join();
        leases.keepAlive(id).join();
        leases.timeToLive(id, true).join();
        leases.revoke(id).join();
    }
}
