/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class IncomingSnapshotsTest {
    private static final long LIMIT = 100_000_000_000L; // configured, and longer than the fixed one

    private long nowNanos = Long.MAX_VALUE - LIMIT; // a monotonic clock may overflow
    private final IncomingSnapshots incoming =
            new IncomingSnapshots(() -> nowNanos, new PeerSockets(false, 1, LIMIT, ""));

    private static final class Transfer implements IncomingSnapshots.Transfer {
        private final List<String> aborted = new ArrayList<>();
        private long received;
        private boolean awaiting = true;

        @Override
        public long receivedBytes() {
            return received;
        }

        @Override
        public boolean isAwaitingData() {
            return awaiting;
        }

        @Override
        public void abort(String reason) {
            aborted.add(reason);
        }
    }

    private void advance(long nanos) {
        nowNanos += nanos;
        incoming.abortSilent();
    }

    @Test
    void abortsSilentTransfers() {
        Transfer transfer = new Transfer();
        assertThat(incoming.begin(1, transfer)).isTrue();
        advance(LIMIT - 1);
        assertThat(transfer.aborted).isEmpty();
        advance(1);
        assertThat(transfer.aborted).containsExactly("no data for 100 s");
        advance(LIMIT);
        assertThat(transfer.aborted).hasSize(1);
    }

    @Test
    void restartsTheTimeoutWhenDataArrives() {
        Transfer transfer = new Transfer();
        incoming.begin(1, transfer);
        for (int i = 0; i < 5; i++) {
            transfer.received++;
            advance(LIMIT - 1);
            assertThat(transfer.aborted).isEmpty();
        }
        advance(LIMIT);
        assertThat(transfer.aborted).hasSize(1);
    }

    /** Saving and checking a large snapshot may take longer than the timeout. */
    @Test
    void doesNotCountTheTimeOfABusyReceiver() {
        Transfer transfer = new Transfer();
        transfer.awaiting = false;
        incoming.begin(1, transfer);
        advance(10 * LIMIT);
        transfer.awaiting = true;
        advance(LIMIT - 1);
        assertThat(transfer.aborted).isEmpty();
        advance(LIMIT);
        assertThat(transfer.aborted).hasSize(1);
    }

    @Test
    void replacesAnUnfinishedTransferOfTheSameMember() {
        Transfer first = new Transfer();
        Transfer second = new Transfer();
        incoming.begin(1, first);
        assertThat(incoming.begin(1, second)).isTrue();
        assertThat(first.aborted).hasSize(1);

        incoming.end(first); // its thread ends later
        advance(LIMIT);
        assertThat(second.aborted).as("still registered").hasSize(1);
    }

    @Test
    void limitsTheNumberOfSenders() {
        List<Transfer> transfers = new ArrayList<>();
        for (int sender = 1; sender <= 4; sender++) {
            transfers.add(new Transfer());
            assertThat(incoming.begin(sender, transfers.get(sender - 1))).isTrue();
        }
        assertThat(incoming.begin(5, new Transfer())).isFalse();
        incoming.end(transfers.get(0));
        assertThat(incoming.begin(5, new Transfer())).isTrue();
        assertThat(transfers)
                .allSatisfy(transfer -> assertThat(transfer.aborted).isEmpty());

        incoming.abortAll("stopped");
        assertThat(transfers.subList(1, 4))
                .allSatisfy(transfer -> assertThat(transfer.aborted).containsExactly("stopped"));
        assertThat(transfers.get(0).aborted).isEmpty();
    }
}
