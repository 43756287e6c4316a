/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service;

import static dev.quorate.member.app.TestMember.fails;
import static dev.quorate.member.app.TestMember.get;
import static dev.quorate.member.app.TestMember.voter;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.member.app.TestMember;
import dev.quorate.schema.Command;
import dev.quorate.schema.CommandHeader;
import dev.quorate.schema.Commands;
import dev.quorate.server.config.Flags;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The limits of the memory on a follower that has missed more keys than its budget allows. */
class LaggingMemberTest {
    private static final PutRequest NEW_KEY = PutRequest.of(Bytes.utf8("new"), Bytes.EMPTY);
    private static final DeleteRangeRequest ALL =
            new DeleteRangeRequest(new KeyRange(Bytes.utf8("0"), KeyRange.FROM_KEY), false);
    private static final List<Bytes> MISSED = IntStream.range(0, 400)
            .mapToObj(i -> Commands.encode(
                    new CommandHeader(i + 1L, "", 0),
                    new Command.Put(PutRequest.of(Bytes.utf8(i + "k".repeat(10_000)), Bytes.EMPTY))))
            .toList();

    private final TestMember test = new TestMember(
            config -> config.with(Flags.MEMORY_BUDGET_BYTES, MemoryBudget.BYTES_MIN), voter(1), voter(2));
    private final Kv kv = test.services().kv();

    @BeforeEach
    void follow() {
        test.connect(2).log.lead(2);
    }

    @AfterEach
    void stop() {
        assertThat(test.fault).isNotDone();
        test.close();
    }

    @Test
    void estimatesADeletionAfterItHasCaughtUp() {
        Runnable catchUp = test.log.miss(MISSED);
        CompletableFuture<?> alone = kv.deleteRange(ALL);
        TxnRequest inner = new TxnRequest(List.of(), List.of(), List.of(ALL));
        CompletableFuture<?> nested = kv.txn(new TxnRequest(List.of(), List.of(inner), List.of()));

        catchUp.run();

        fails(alone, EtcdError.REQUEST_TOO_LARGE);
        fails(nested, EtcdError.REQUEST_TOO_LARGE);
    }

    @Test
    void admitsNoNewKeysAfterATimeoutUntilItHasCaughtUp() {
        timeOut();
        Runnable catchUp = test.log.miss(MISSED);
        CompletableFuture<?> put = kv.put(NEW_KEY);
        CompletableFuture<?> lease = test.services().leases().grant(new LeaseGrantRequest(10, 0));

        catchUp.run();

        fails(put, EtcdError.NO_SPACE);
        fails(lease, EtcdError.NO_SPACE);
    }

    @Test
    void proposesOtherWritesWithoutAReadIndex() {
        timeOut();
        get(kv.put(NEW_KEY));
        test.log.miss(MISSED);

        assertThat(kv.put(NEW_KEY)).isCompleted();
        assertThat(kv.deleteRange(new DeleteRangeRequest(KeyRange.single(NEW_KEY.key()), false)))
                .isCompleted();
    }

    @Test
    void namesAFullShareInItsStatus() {
        assertThat(get(test.services().maintenance().status()).errors()).isEmpty();

        test.log.miss(MISSED).run();

        assertThat(get(test.services().maintenance().status()).errors())
                .singleElement()
                .asString()
                .contains("share of the memory", "raise the heap size");
    }

    @Test
    void aRefusalCountsKeysAndLeases() {
        get(test.services().leases().grant(new LeaseGrantRequest(10, 0)));
        test.log.miss(MISSED).run();

        assertThatThrownBy(kv.put(NEW_KEY)::join)
                .cause()
                .isInstanceOfSatisfying(
                        EtcdException.class,
                        refusal -> assertThat(refusal.reason()).contains("(400 keys, 1 leases); raise the heap size"));
    }

    private void timeOut() {
        test.log.hold();
        CompletableFuture<?> lost = kv.put(NEW_KEY);
        test.pass(10);
        fails(lost, EtcdError.TIMEOUT);
        test.log.resume();
    }
}
