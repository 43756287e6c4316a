/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCallException.Reason;
import dev.quorate.raft.spi.PeerCallNames;
import dev.quorate.raft.spi.PeerCalls;
import dev.quorate.raft.spi.PeerIdentity;
import dev.quorate.raft.spi.PeerObserver;
import dev.quorate.raft.spi.PeerSettings;
import dev.quorate.raft.spi.PeerTls;
import dev.quorate.raft.spi.PeerTransport;
import dev.quorate.raft.spi.PeerTransportProvider.Peers;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.SnapshotMark;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Contract of {@link PeerTransport} and {@link PeerCalls}. Each transport runs it. */
public abstract class PeerTransportContract {
    static final long A = 0xa1L;
    static final long B = 0xb2_0000_0000_0000_02L;
    static final long C = 0xc3L;
    static final long CLUSTER = 0xcdf8_18b0_e2c9_63ebL;
    private static final long CALL_NANOS = TimeUnit.SECONDS.toNanos(20);

    private final List<Member> opened = new ArrayList<>();

    /** Creates the tests of one transport. */
    protected PeerTransportContract() {}

    /** Member of the test cluster. */
    protected record Member(PeerSettings settings, PeerTransport transport, PeerCalls calls, Recorder recorder) {
        long id() {
            return settings.identity().memberId();
        }

        void send(Message... messages) {
            transport.send(List.of(messages));
        }

        Member start() {
            try {
                transport.start(recorder);
            } catch (IOException e) {
                throw new AssertionError(e);
            }
            return this;
        }
    }

    /** Creates a transport without starting it. */
    protected abstract Peers open(PeerSettings settings, PeerObserver observer);

    /** Returns an unused address. */
    protected abstract String freeAddress();

    /** Returns the certificates of all members; null for connections without TLS. */
    protected @Nullable PeerTls tls() {
        return null;
    }

    /** Returns whether all streams to a connected member are open. Before that, messages can overtake each other. */
    protected boolean hasAllStreams(PeerTransport transport, long memberId) {
        return true;
    }

    /** Makes a member stop processing messages, until the test ends. */
    protected void stall(Member member) {
        member.recorder().stall();
    }

    /** Waits until a condition is true; fails after 30 seconds. */
    protected void await(String what, BooleanSupplier condition) {
        for (int i = 0; i < 30_000; i++) {
            if (condition.getAsBoolean()) {
                return;
            }
            LockSupport.parkNanos(1_000_000);
        }
        throw new AssertionError("timed out waiting for: " + what);
    }

    @AfterEach
    void closeAll() {
        opened.forEach(member -> member.recorder().resume());
        opened.forEach(member -> member.transport().close());
        assertThat(opened)
                .allSatisfy(member -> assertThat(member.recorder().failures()).isEmpty());
    }

    Member member(long id, long cluster, String address) {
        return member(id, cluster, address, PeerObserver.NONE);
    }

    Member member(long id, long cluster, String address, PeerObserver observer) {
        PeerSettings settings = new PeerSettings(
                new PeerIdentity(id, cluster, List.of(address), "3.7.1", "3.0.0"),
                List.of(address),
                tls(),
                TimeUnit.SECONDS.toNanos(2),
                1_572_864);
        return member(settings, observer);
    }

    Member member(PeerSettings settings, PeerObserver observer) {
        Peers peers = open(settings, observer);
        Member member = new Member(settings, peers.transport(), peers.calls(), new Recorder());
        opened.add(member);
        return member;
    }

    Member member(long id) {
        return member(id, CLUSTER, freeAddress());
    }

    static void addPeers(Member... members) {
        for (Member one : members) {
            for (Member other : members) {
                if (one.id() != other.id()) {
                    one.transport()
                            .addPeer(other.id(), other.settings().identity().advertisedUrls());
                }
            }
        }
    }

    void connect(Member... members) {
        addPeers(members);
        for (Member one : members) {
            one.start();
        }
        for (Member one : members) {
            for (Member other : members) {
                if (one.id() != other.id()) {
                    await(
                            "connection",
                            () -> one.transport().connectedNanos(other.id()) >= 0
                                    && hasAllStreams(one.transport(), other.id()));
                }
            }
        }
    }

    static Message heartbeat(Member from, Member to, long commit) {
        return Message.of(MessageType.HEARTBEAT)
                .from(from.id())
                .to(to.id())
                .term(7)
                .commit(commit)
                .build();
    }

    static Message append(Member from, Member to, long index, int dataLength) {
        Entry entry = new Entry(7, index + 1, EntryType.NORMAL, Bytes.wrap(new byte[dataLength]));
        return Message.of(MessageType.APPEND)
                .from(from.id())
                .to(to.id())
                .term(7)
                .at(7, index)
                .entries(List.of(entry))
                .commit(index)
                .build();
    }

    private static Message snapshot(Member from, Member to) {
        SnapshotMark mark = new SnapshotMark(90, 6, ConfState.of(List.of(from.id(), to.id()), List.of()));
        return Message.of(MessageType.SNAPSHOT)
                .from(from.id())
                .to(to.id())
                .term(7)
                .snapshot(new Snapshot(mark, Bytes.utf8("members")))
                .build();
    }

    private static boolean isOf(Message message, MessageType type) {
        return message.type() == type;
    }

    // ---------------------------------------------------------------- messages

    @Test
    void preservesAllFieldsOfMessages() {
        Member a = member(A);
        Member b = member(B);
        connect(a, b);
        List<Message> sent = new ArrayList<>();
        for (MessageType type : MessageType.values()) {
            if (!type.isLocal() && type != MessageType.SNAPSHOT && type != MessageType.APPEND) {
                sent.add(Message.of(type)
                        .from(a.id())
                        .to(b.id())
                        .term(Long.MAX_VALUE)
                        .at(3, 1L << 40)
                        .entries(List.of(
                                new Entry(2, 5, EntryType.CONF_CHANGE, Bytes.utf8("x")),
                                new Entry(2, 6, EntryType.NORMAL, Bytes.EMPTY)))
                        .commit(8)
                        .reject(true)
                        .rejectHint(9)
                        .context(Bytes.utf8("context"))
                        .vote(B)
                        .build());
            }
        }
        a.transport().send(sent);

        await("all messages", () -> b.recorder().messages().size() >= sent.size());
        assertThat(b.recorder().messages()).containsExactlyElementsOf(sent);
    }

    @Test
    void preservesTheOrderOfAppendsAndOfOtherMessages() {
        Member a = member(A);
        Member b = member(B);
        connect(a, b);
        int count = 2_000;
        for (int i = 0; i < count; i++) {
            a.send(append(a, b, i, i % 100), heartbeat(a, b, i));
        }

        await("all messages", () -> b.recorder().messages().size() >= 2 * count);
        List<Message> appends = b.recorder().messages(message -> isOf(message, MessageType.APPEND));
        assertThat(appends.stream().map(Message::index))
                .containsExactlyElementsOf(LongStream.range(0, count).boxed().toList());
        assertThat(appends.get(count - 1)).isEqualTo(append(a, b, count - 1, (count - 1) % 100));
        assertThat(b.recorder().messages(message -> isOf(message, MessageType.HEARTBEAT)).stream()
                        .map(Message::commit))
                .containsExactlyElementsOf(LongStream.range(0, count).boxed().toList());
        assertThat(a.recorder().unreachable()).isEmpty();
    }

    @Test
    void preservesTheOrderOfLongAndShortProposals() {
        Member a = member(A);
        Member b = member(B);
        connect(a, b);
        int count = 8;
        Message[] proposals = new Message[count];
        for (int i = 0; i < count; i++) {
            Entry entry = new Entry(0, 0, EntryType.NORMAL, Bytes.wrap(new byte[i % 2 == 0 ? 300_000 + i : i]));
            proposals[i] = Message.of(MessageType.PROPOSE)
                    .from(A)
                    .to(B)
                    .term(7)
                    .entries(List.of(entry))
                    .build();
        }
        a.send(proposals);

        await("all proposals", () -> b.recorder().messages().size() >= count);
        assertThat(b.recorder().messages(message -> isOf(message, MessageType.PROPOSE)).stream()
                        .map(message -> message.entries().get(0).data().length()))
                .containsExactly(300_000, 1, 300_002, 3, 300_004, 5, 300_006, 7);
    }

    @Test
    void preservesAppendsWithLowerIndexOrNewTerm() {
        Member a = member(A);
        Member b = member(B);
        connect(a, b);
        Message first = append(a, b, 10, 3);
        Message second = append(a, b, 11, 3);
        Message probe = first.toBuilder().at(6, 4).entries(List.of()).build();
        Message empty =
                second.toBuilder().at(7, 12).entries(List.of()).commit(12).build();
        Message nextTerm = second.toBuilder().term(8).at(7, 12).build();
        List<Message> sent = List.of(first, second, empty, probe, first, nextTerm, empty);
        a.transport().send(sent);

        await("all messages", () -> b.recorder().messages().size() >= sent.size());
        assertThat(b.recorder().messages()).containsExactlyElementsOf(sent);
    }

    @Test
    @Tag("slow")
    void sendsLargeMessages() {
        Member a = member(A);
        Member b = member(B);
        connect(a, b);
        Message large = append(a, b, 1, 20 << 20);
        a.send(large, append(a, b, 2, 1));

        await("large message", () -> b.recorder().messages().size() >= 2);
        assertThat(b.recorder().messages().get(0).equals(large)).isTrue();
        assertThat(b.recorder().messages().get(1)).isEqualTo(append(a, b, 2, 1));
    }

    @Test
    void dropsMessagesToUnknownMembers() {
        Member a = member(A);
        Member b = member(B);
        connect(a, b);
        a.send(heartbeat(a, b, 1).toBuilder().to(99).build(), heartbeat(a, b, 2));

        await("next message", () -> b.recorder().messages().size() == 1);
        assertThat(b.recorder().messages()).containsExactly(heartbeat(a, b, 2));
        assertThat(a.recorder().unreachable()).isEmpty();
    }

    @Test
    void dropsMessagesWithTheSenderIdOfAnotherMember() {
        Member a = member(A);
        Member b = member(B);
        connect(a, b);
        Message forwarded = Message.of(MessageType.PROPOSE)
                .from(C)
                .to(B)
                .entries(List.of(new Entry(0, 0, EntryType.NORMAL, Bytes.utf8("put"))))
                .build();
        a.send(heartbeat(a, b, 1).toBuilder().from(C).build(), forwarded, heartbeat(a, b, 2));

        await("valid messages", () -> b.recorder().messages().size() >= 2);
        assertThat(b.recorder().messages()).containsExactly(forwarded, heartbeat(a, b, 2));
    }

    // ---------------------------------------------------------------- rejected members

    @Test
    void rejectsARemovedMemberAndNotifiesIt() {
        Member a = member(A);
        Member b = member(B);
        Member c = member(C);
        connect(a, b, c);
        a.transport().removePeer(b.id());
        b.send(heartbeat(b, a, 1));
        a.send(heartbeat(a, b, 2));
        c.send(heartbeat(c, a, 3));

        await("notification of the removed member", () -> b.recorder().removedCount() > 0);
        await("message of the remaining member", () -> !a.recorder().messages().isEmpty());
        assertThat(a.recorder().messages().getLast()).isEqualTo(heartbeat(c, a, 3));
        assertThat(a.transport().connectedNanos(b.id())).isEqualTo(-1);
        assertThat(c.recorder().removedCount()).isZero();
    }

    @Test
    void rejectsMembersOfOtherClusters() {
        Member a = member(A);
        Member b = member(B, CLUSTER + 1, freeAddress());
        Member c = member(C);
        addPeers(a, b, c);
        a.start();
        b.start();
        c.start();
        await(
                "connection",
                () -> a.transport().connectedNanos(C) >= 0 && c.transport().connectedNanos(A) >= 0);
        a.send(heartbeat(a, b, 1));
        b.send(heartbeat(b, a, 2));
        c.send(heartbeat(c, a, 3));
        a.send(heartbeat(a, c, 4));

        await(
                "messages within the cluster",
                () -> !c.recorder().messages().isEmpty()
                        && !a.recorder().messages().isEmpty());
        await(
                "reported loss",
                () -> a.recorder().unreachable().contains(B)
                        && b.recorder().unreachable().contains(A));
        assertThat(a.recorder().messages()).containsExactly(heartbeat(c, a, 3));
        assertThat(b.recorder().messages()).isEmpty();
        assertThat(a.transport().connectedNanos(B)).isEqualTo(-1);
    }

    // ---------------------------------------------------------------- loss

    @Test
    void reportsADeadMemberOnceWithoutDelayingOthers() {
        Member a = member(A);
        Member b = member(B);
        Member c = member(C);
        addPeers(a, b, c);
        a.start();
        c.start();
        await(
                "connection",
                () -> a.transport().connectedNanos(C) >= 0 && c.transport().connectedNanos(A) >= 0);
        for (int i = 0; i < 1_000; i++) {
            a.send(heartbeat(a, b, i), append(a, b, i, 10), heartbeat(a, c, i));
        }

        await("messages to the live member", () -> c.recorder().messages().size() == 1_000);
        await("reported loss", () -> !a.recorder().unreachable().isEmpty());
        assertThat(a.recorder().unreachable()).containsExactly(B);
        assertThat(a.transport().connectedNanos(B)).isEqualTo(-1);
    }

    @Test
    @Tag("slow")
    void limitsTheQueueOfASlowMemberWithoutDelayingOthers() {
        Member a = member(A);
        Member b = member(B);
        Member c = member(C);
        connect(a, b, c);
        stall(b);
        Bytes shared = Bytes.wrap(new byte[1 << 20]);
        Entry entry = new Entry(7, 1, EntryType.NORMAL, shared);
        Message large = append(a, b, 0, 0).toBuilder().entries(List.of(entry)).build();
        for (int i = 0; i < 5_000; i++) {
            a.send(large, heartbeat(a, c, i));
            if (i % 500 == 0) {
                int expected = i;
                await(
                        "messages to the fast member",
                        () -> c.recorder().messages().size() >= expected);
            }
        }

        await("messages to the fast member", () -> c.recorder().messages().size() == 5_000);
        await("reported loss", () -> a.recorder().unreachable().contains(B));
        assertThat(a.recorder().unreachable()).doesNotContain(C).hasSizeLessThan(10);
    }

    @Test
    void reportsOnceThatALostMemberRefusesConnections() {
        Member a = member(A);
        Member b = member(B);
        Member c = member(C);
        a.transport().addPeer(C, c.settings().identity().advertisedUrls());
        connect(a, b);
        a.send(heartbeat(a, b, 1));
        await("message", () -> !b.recorder().messages().isEmpty());
        assertThat(a.recorder().refused()).isEmpty();
        b.transport().close();

        await("refused connection", () -> {
            a.send(heartbeat(a, b, 2), heartbeat(a, c, 2));
            return !a.recorder().refused().isEmpty();
        });
        await("reported loss", () -> {
            a.send(heartbeat(a, b, 3), heartbeat(a, c, 3));
            return a.recorder().unreachable().containsAll(List.of(B, C));
        });
        assertThat(a.recorder().refused()).as("only B was connected before").containsExactly(B);
    }

    @Test
    void reconnectsToARestartedMember() {
        Member a = member(A);
        Member b = member(B);
        connect(a, b);
        b.transport().close();
        await("reported loss", () -> {
            a.send(heartbeat(a, b, 1));
            return a.recorder().unreachable().contains(B) && a.transport().connectedNanos(B) == -1;
        });
        Member restarted = member(B, CLUSTER, b.settings().listenUrls().get(0));
        addPeers(a, restarted);
        restarted.start();

        await(
                "connection",
                () -> a.transport().connectedNanos(B) >= 0
                        && restarted.transport().connectedNanos(A) >= 0);
        await("message", () -> {
            a.send(heartbeat(a, b, 2));
            return restarted.recorder().messages().contains(heartbeat(a, b, 2));
        });
        await("response", () -> {
            restarted.send(heartbeat(restarted, a, 3));
            return a.recorder().messages().contains(heartbeat(restarted, a, 3));
        });
    }

    @Test
    void connectsToTheNewAddressOfAMember() {
        Member a = member(A);
        Member b = member(B);
        a.transport().addPeer(B, List.of(freeAddress()));
        b.transport().addPeer(A, a.settings().identity().advertisedUrls());
        a.start();
        b.start();
        a.transport()
                .addPeer(
                        B,
                        List.of(
                                freeAddress(),
                                b.settings().identity().advertisedUrls().get(0)));

        await("connection", () -> a.transport().connectedNanos(B) >= 0);
    }

    @Test
    void stopsReceivingAndSendingOnClose() {
        Member a = member(A);
        Member b = member(B);
        connect(a, b);
        b.send(heartbeat(b, a, 1));
        await("message", () -> !a.recorder().messages().isEmpty());
        a.transport().close();
        int received = a.recorder().messages().size();
        b.send(heartbeat(b, a, 2));
        a.send(heartbeat(a, b, 3));
        a.transport().close();

        await("reported loss", () -> {
            b.send(heartbeat(b, a, 4));
            return b.recorder().unreachable().contains(A);
        });
        assertThat(a.recorder().messages()).hasSize(received);
        assertThat(a.recorder().removedCount()).isZero();
        assertThat(b.recorder().messages()).isEmpty();
        assertThat(b.recorder().removedCount()).isZero();
    }

    // ---------------------------------------------------------------- failures

    @Test
    void reportsExceptionsOfTheReceiver() {
        Member a = member(A);
        Member b = member(B);
        connect(a, b);
        IllegalStateException failure = new IllegalStateException("violated invariant");
        b.recorder().failWith(failure);
        a.send(heartbeat(a, b, 1));

        await("reported failure", () -> !b.recorder().failures().isEmpty());
        assertThat(b.recorder().failures()).containsExactly(failure);
        stop(b);
    }

    /** Closes a member and ignores its failures. */
    void stop(Member member) {
        opened.remove(member);
        member.transport().close();
    }

    // ---------------------------------------------------------------- snapshots

    @Test
    void sendsSnapshots() {
        Member a = member(A);
        Member b = member(B);
        connect(a, b);
        TestState state = TestState.of(5_000_000);
        a.transport().sendSnapshot(snapshot(a, b), state);

        await("end of the transfer", () -> !a.recorder().sent().isEmpty());
        assertThat(a.recorder().sent()).containsExactly(true);
        assertThat(b.recorder().snapshots()).containsExactly(snapshot(a, b));
        assertThat(b.recorder().states().get(0).equals(state.content())).isTrue();
        assertThat(state.closes()).isEqualTo(1);
    }

    @Test
    @Tag("slow")
    void reportsFailedSnapshots() {
        Member a = member(A);
        Member b = member(B);
        connect(a, b);
        // A transfer that breaks before its message is read may never reach the receiver.
        IntConsumer awaitStart =
                count -> await("start of the transfer", () -> b.recorder().startedSnapshots() == count);
        List<TestState> states = List.of(
                TestState.failing(3_000_000, () -> awaitStart.accept(1)),
                TestState.truncated(3_000_000, () -> awaitStart.accept(2)),
                TestState.of(10),
                TestState.of(20));

        a.transport().sendSnapshot(snapshot(a, b), states.get(0));
        await(
                "end of the first transfer",
                () -> a.recorder().sent().size() == 1 && b.recorder().failedSnapshots() == 1);
        a.transport().sendSnapshot(snapshot(a, b), states.get(1));
        await(
                "end of the second transfer",
                () -> a.recorder().sent().size() == 2 && b.recorder().failedSnapshots() == 2);
        b.recorder().rejectSnapshots();
        a.transport().sendSnapshot(snapshot(a, b), states.get(2));
        await("end of the third transfer", () -> a.recorder().sent().size() == 3);
        a.transport().sendSnapshot(snapshot(a, b).toBuilder().to(99).build(), states.get(3));
        await("end of the fourth transfer", () -> a.recorder().sent().size() == 4);

        assertThat(a.recorder().sent()).containsOnly(false);
        assertThat(b.recorder().states()).isEmpty();
        assertThat(states).allSatisfy(state -> assertThat(state.closes()).isEqualTo(1));
    }

    // ---------------------------------------------------------------- calls

    private static void registerHandlers(Member member) {
        member.calls()
                .handle(
                        "echo",
                        request -> CompletableFuture.completedFuture(
                                Bytes.utf8("you said ").concat(request)));
        member.calls()
                .handle(
                        "reject",
                        request -> CompletableFuture.failedFuture(
                                new PeerCallException(Reason.REFUSED, "lease not found")));
        member.calls().handle("hang", request -> new CompletableFuture<>());
    }

    private CompletableFuture<Bytes> call(Member from, long to, String name, long nanos) {
        CompletableFuture<Bytes> answer =
                from.calls().call(to, name, Bytes.utf8("hello"), nanos).toCompletableFuture();
        await("response", answer::isDone);
        return answer;
    }

    private static void assertFailure(Reason reason, CompletableFuture<Bytes> answer) {
        assertThatThrownBy(answer::join)
                .cause()
                .isInstanceOfSatisfying(
                        PeerCallException.class,
                        failure -> assertThat(failure.reason()).isEqualTo(reason));
    }

    @Test
    void returnsResponsesOfCalls() {
        Member a = member(A);
        Member b = member(B);
        registerHandlers(b);
        connect(a, b);

        assertThat(call(a, B, "echo", CALL_NANOS).join()).isEqualTo(Bytes.utf8("you said hello"));
        assertThatThrownBy(() -> b.calls().handle("echo", CompletableFuture::completedFuture))
                .isInstanceOf(IllegalStateException.class);
    }

    @Test
    void acceptsALongRequestOfTheAutopilot() {
        Member a = member(A);
        Member b = member(B);
        b.calls().handle(PeerCallNames.AUTOPILOT, CompletableFuture::completedFuture);
        connect(a, b);
        Bytes request = Bytes.wrap(new byte[(4 << 20) - 100]); // leaves room for the framing

        Bytes response = a.calls()
                .call(B, PeerCallNames.AUTOPILOT, request, CALL_NANOS)
                .toCompletableFuture()
                .join();

        assertThat(response.length()).isEqualTo(request.length());
    }

    @Test
    void reportsTheReasonOfFailedCalls() {
        Member a = member(A);
        Member b = member(B);
        registerHandlers(b);
        a.transport().addPeer(C, List.of(freeAddress()));
        connect(a, b);

        assertFailure(Reason.NOT_HANDLED, call(a, B, "nothing", CALL_NANOS));
        CompletableFuture<Bytes> refused = call(a, B, "reject", CALL_NANOS);
        assertFailure(Reason.REFUSED, refused);
        assertThatThrownBy(refused::join).hasMessageContaining("lease not found");
        assertFailure(Reason.UNREACHABLE, call(a, C, "echo", CALL_NANOS));
        assertFailure(Reason.UNREACHABLE, call(a, 99, "echo", CALL_NANOS));
        assertFailure(Reason.UNKNOWN_OUTCOME, call(a, B, "hang", TimeUnit.MILLISECONDS.toNanos(300)));
    }
}
