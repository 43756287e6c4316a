/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.wire;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.transport.CallMonitoring;
import dev.quorate.wire.rpc.CallStats;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The values of the log line {@code request stats}. */
final class CallStatsTest {
    @Test
    void describesAMalformedRequestByItsSizeAndProblem() {
        Bytes cut = Bytes.wrap(new byte[] {10, 5, 1});
        CallStats stats = new CallStats(CallMonitoring.NONE);

        for (String method : List.of("Range", "Put", "DeleteRange", "Txn")) {
            assertThat(stats.describe("etcdserverpb.KV/" + method, "client", 0, cut, null, 0))
                    .as(method)
                    .containsEntry("request size", 3)
                    .hasEntrySatisfying(
                            "request content",
                            content -> assertThat(content).asString().matches("malformed request: .+"));
        }
    }
}
