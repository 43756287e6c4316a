/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.raft.spi.PeerCalls;
import dev.quorate.server.timeline.Ancestry;
import dev.quorate.server.timeline.Position;
import dev.quorate.server.timeline.Timeline;
import dev.quorate.server.timeline.TimelineId;
import dev.quorate.server.timeline.TimelineState;
import dev.quorate.server.timeline.TimelineStatus;
import dev.quorate.server.timeline.io.TimelineExchange;
import dev.quorate.server.timeline.io.TimelineFile;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/** How member 1 of three learns its timeline. It answers a call when the test runs that call's task. */
class TimelineExchangeTest implements TimelineExchange.Cluster, PeerCalls {
    private static final Timeline HISTORY = Timelines.of(7);

    private final Map<Long, TimelineStatus> peers = new HashMap<>();
    private final Map<String, Handler> handlers = new HashMap<>();
    private final List<Runnable> tasks = new ArrayList<>();
    private final TimelineFile history = new TimelineFile(null);
    private final TimelineExchange exchange = new TimelineExchange(history, this, this, tasks::add, () -> 9);
    private boolean leader;

    @Override
    public long memberId() {
        return 1;
    }

    @Override
    public long leaderId() {
        return leader ? 1 : 2;
    }

    @Override
    public List<Long> otherMembers() {
        return List.copyOf(peers.keySet());
    }

    @Override
    public Position catchUp() {
        return new Position(1, 5);
    }

    @Override
    public CompletionStage<Bytes> call(long memberId, String name, Bytes request, long timeoutNanos) {
        return CompletableFuture.completedFuture(
                Objects.requireNonNull(peers.get(memberId)).encode());
    }

    @Override
    public void handle(String name, Handler handler) {
        handlers.put(name, handler);
    }

    static Bytes offer(long caller, TimelineState state) {
        return new ProtoWriter().varint(1, caller).bytes(2, state.encode()).toBytes();
    }

    @Test
    void aLeaderWithoutATimelineTakesThatOfItsFollowers() {
        leader = true;
        peers.put(2L, TimelineStatus.withoutBackups(HISTORY, false));
        peers.put(3L, TimelineStatus.withoutBackups(HISTORY.forkAt(new Position(1, 5)), false));
        exchange.share();
        assertThat(history.get()).as("while a member has given it up").isEqualTo(Ancestry.NONE);

        peers.remove(3L);
        exchange.share();
        assertThat(history.get()).isEqualTo(HISTORY);
    }

    @Test
    void aFollowerWhoseLocationHangsStillTakesTheTimelineAndTellsItOnlyToItsLeader() {
        Objects.requireNonNull(handlers.get(TimelineExchange.CALL)).answer(offer(2, HISTORY));
        for (long caller : List.of(2L, 3L)) {
            CompletionStage<Bytes> response = Objects.requireNonNull(handlers.get(TimelineExchange.SHARE_CALL))
                    .answer(offer(caller, HISTORY));
            tasks.remove(1).run();
            assertThat(TimelineStatus.decode(response.toCompletableFuture().join())
                            .held())
                    .isEqualTo(caller == 2 ? HISTORY : Ancestry.NONE);
        }
        assertThat(history.get()).isEqualTo(HISTORY);
    }

    @Test
    void adoptsAHistoryOnlyFromItsLeader() {
        history.set(HISTORY);
        Timeline next = new Timeline(new TimelineId(8), 0, HISTORY.forkAt(new Position(1, 5)));
        for (long caller : List.of(3L, 2L)) {
            assertThat(history.get()).isEqualTo(HISTORY);
            Objects.requireNonNull(handlers.get(TimelineExchange.CALL)).answer(offer(caller, next));
            tasks.remove(0).run();
        }
        assertThat(history.get()).isEqualTo(next);
    }
}
