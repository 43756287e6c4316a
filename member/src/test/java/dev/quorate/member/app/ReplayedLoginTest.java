/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.app;

import static dev.quorate.member.app.TestMember.fails;
import static dev.quorate.member.app.TestMember.get;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Auth;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.model.AuthUserAddRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.member.runtime.AsyncDelays;
import dev.quorate.member.transfer.StoreStreams;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Consensus.DropReason;
import dev.quorate.raft.spi.SnapshotMark;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A Raft member that was killed before its storage had any entry, and so applies an old login again. */
class ReplayedLoginTest {
    private final TestMember test = new TestMember(TestMember.voter(1), TestMember.voter(2));
    private List<Bytes> log = List.of();
    private String oldToken = "";

    @BeforeEach
    void logInBeforeTheKill() {
        try (TestMember killed = new TestMember(TestMember.voter(1), TestMember.voter(2))) {
            killed.log.lead(2);
            Auth auth = killed.services().auth();
            get(auth.userAdd(AuthUserAddRequest.of("root", "123")));
            get(auth.userGrantRole("root", "root"));
            get(auth.enable());
            oldToken = logIn(killed);
            get(read(killed, oldToken));
            log = List.copyOf(killed.log.commands);
        }
    }

    @AfterEach
    void close() {
        test.close();
    }

    private static String logIn(TestMember member) {
        return get(member.services().auth().authenticate("root", "123")).token();
    }

    private static CompletableFuture<?> read(TestMember member, String token) {
        return member.services().as(Caller.client(token, "", "")).kv().range(RangeRequest.of(Bytes.utf8("key")));
    }

    private void requireNewLogin() {
        fails(read(test, oldToken), EtcdError.INVALID_AUTH_TOKEN);
        get(read(test, logIn(test)));
    }

    @Test
    void ignoresALoginFromItsOwnLog() {
        test.log.replay(log);
        test.log.lead(2);
        requireNewLogin();
    }

    @Test
    void ignoresALoginThatArrivesAfterTheReadIndex() {
        Runnable delivery = test.log.miss(log);
        test.log.lead(2);
        delivery.run();
        requireNewLogin();
    }

    @Test
    void asksAgainForAReadIndexThatHasTimedOut() {
        test.log.replay(log);
        test.log.failReads(DropReason.TIMEOUT);
        test.log.lead(2);
        requireNewLogin();
    }

    @Test
    void ignoresALoginThatFollowsASnapshot() throws IOException {
        test.log.lead(2);
        int login = log.size() - 1;
        test.log.replay(log.subList(0, login));
        Runnable delivery = test.log.miss(log.subList(login, log.size()));
        try (InputStream rows =
                StoreStreams.open(test.engine, test.member.state().openSnapshots())) {
            test.member
                    .applyParts()
                    .applier()
                    .installRows(
                            new SnapshotMark(login, test.log.status().term(), ConfState.EMPTY),
                            new ByteArrayInputStream(rows.readAllBytes()));
        }
        get(new AsyncDelays(test.threads.timer()).afterMillis(0)); // the timer asks for the read index
        delivery.run();
        requireNewLogin();
    }
}
