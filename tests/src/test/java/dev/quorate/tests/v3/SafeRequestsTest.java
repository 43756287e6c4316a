/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.v3;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.quorate.wire.etcdserverpb.HashKVRequest;
import org.junit.jupiter.api.Test;

class SafeRequestsTest {
    private final GeneratorState state = new GeneratorState(1, call -> {
        throw new AssertionError("unexpected call");
    });

    /**
     * Regression test: damage turned a hash request at revision 1047 into one at 791, which the restarted server no
     * longer had.
     */
    @Test
    void rejectsHashLostInRestart() {
        state.lostHashRevision = 919;

        assertThat(SafeRequests.isSafe(damaged(8, 0x97, 6), state)).isFalse();
        assertThat(SafeRequests.isSafe(hash(1), state)).isFalse();
        assertThat(SafeRequests.isSafe(hash(919), state)).isFalse();
        assertThat(SafeRequests.isSafe(damaged(8, 0x97, 8, 8, 0x97, 6), state))
                .as("message with two revisions, of which the last one counts")
                .isFalse();
    }

    @Test
    void acceptsOtherHashes() {
        state.lostHashRevision = 919;

        assertThat(SafeRequests.isSafe(hash(920), state)).isTrue();
        assertThat(SafeRequests.isSafe(hash(0), state)).isTrue();
        assertThat(SafeRequests.isSafe(hash(-1), state)).isTrue();
        assertThat(SafeRequests.isSafe(damaged(8, 0x97), state))
                .as("truncated message")
                .isTrue();
    }

    @Test
    void acceptsAllHashesBeforeFirstRestart() {
        assertThat(SafeRequests.isSafe(hash(1), state)).isTrue();
    }

    private static Call hash(long revision) {
        return Call.of(
                Call.HASH_KV, HashKVRequest.newBuilder().setRevision(revision).build());
    }

    private static Call damaged(int... bytes) {
        ByteString.Output out = ByteString.newOutput();
        for (int each : bytes) {
            out.write(each);
        }
        return Call.of(Call.HASH_KV, out.toByteString());
    }
}
