/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service;

import static dev.quorate.member.app.TestMember.fails;
import static dev.quorate.member.app.TestMember.get;
import static dev.quorate.member.app.TestMember.voter;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.member.app.TestMember;
import dev.quorate.schema.Command;
import dev.quorate.schema.CommandHeader;
import dev.quorate.schema.Commands;
import dev.quorate.server.config.Flags;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Writes that a caller starts while an earlier one waits for a read index. */
class PipelinedWritesTest {
    private static final Bytes KEY = Bytes.utf8("k");
    private static final PutRequest PUT = PutRequest.of(KEY, KEY);
    private static final DeleteRangeRequest DELETE_ALL =
            new DeleteRangeRequest(new KeyRange(Bytes.utf8("0"), KeyRange.FROM_KEY), false);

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

    /** Delays all read indexes until the result runs. */
    private Runnable lag() {
        Command.Put missed = new Command.Put(PutRequest.of(Bytes.utf8("missed"), KEY));
        return test.log.miss(List.of(Commands.encode(new CommandHeader(1, "", 0), missed)));
    }

    private Services connection(int port) {
        return test.services().as(Caller.client("", "", "127.0.0.1:" + port));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void keepsWritesBehindTheDeletionOfARange(boolean embedded) {
        Services caller = embedded ? test.services() : connection(1);
        get(caller.leases().grant(new LeaseGrantRequest(100, 7)));
        Runnable catchUp = lag();
        var deletion = caller.kv().deleteRange(DELETE_ALL);
        var put = caller.kv().put(PUT);
        var txn = caller.kv().txn(new TxnRequest(List.of(), List.of(PUT), List.of()));
        var revocation = caller.leases().revoke(7);
        var grant = caller.leases().grant(new LeaseGrantRequest(100, 7));
        assertThat(List.of(put, txn, revocation, grant)).noneMatch(CompletableFuture::isDone);

        catchUp.run();

        long revision = get(deletion).header().revision();
        assertThat(get(put).header().revision()).isEqualTo(revision + 1);
        assertThat(get(txn).header().revision()).isEqualTo(revision + 2);
        assertThat(get(grant).id()).isEqualTo(7);
        assertThat(get(kv.range(RangeRequest.of(KEY))).count()).isOne();
    }

    @Test
    void keepsTheOrderWhenTheWaitsAfterATimeoutEnd() {
        test.log.hold();
        CompletableFuture<?> lost = kv.put(PUT);
        test.pass(10);
        fails(lost, EtcdError.TIMEOUT);
        test.log.resume();
        Runnable catchUp = lag();
        var grant = test.services().leases().grant(new LeaseGrantRequest(100, 7));
        var revocation = test.services().leases().revoke(7); // needs no read index

        catchUp.run();

        get(grant);
        get(revocation);
    }

    @Test
    void delaysNoOtherConnection() {
        lag();
        var deletion = connection(1).kv().deleteRange(DELETE_ALL);

        assertThat(connection(1).kv().put(PUT)).isNotDone();
        assertThat(deletion).isNotDone();
        assertThat(connection(2).kv().put(PUT)).isCompleted();
        assertThat(kv.put(PUT)).isCompleted();
    }

    @Test
    void continuesAfterACancelledDeletionWithoutExecutingIt() {
        Runnable catchUp = lag();
        var deletion = kv.deleteRange(DELETE_ALL);
        var put = kv.put(PUT);

        deletion.cancel(false);
        get(put);
        catchUp.run();

        assertThat(get(kv.range(RangeRequest.of(KEY))).count()).isOne();
    }

    @Test
    void refusesWritesBeyondTheShareForEntries() {
        MemoryShare entries = test.services().memory().share(MemoryBudget.Use.ENTRIES);
        PutRequest large = PutRequest.of(KEY, Bytes.wrap(new byte[1_000_000]));
        Runnable catchUp = lag();
        var deletion = kv.deleteRange(DELETE_ALL);
        var held = Stream.generate(() -> kv.put(large))
                .limit(entries.limitBytes() / 1_000_000)
                .toList();

        fails(kv.put(large), EtcdError.REQUEST_TOO_MANY_REQUESTS);
        catchUp.run();

        get(deletion);
        held.forEach(TestMember::get);
        assertThat(entries.usedBytes()).isZero();
    }
}
