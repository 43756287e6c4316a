/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.client.RemoteServices;
import dev.quorate.client.RemoteSettings;
import dev.quorate.raft.spi.contract.SlowRelay;
import dev.quorate.server.embed.EmbeddedMember;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A response that takes longer than the client's patience and its probe arrives once. */
@Tag("slow")
@Timeout(120)
class SlowLinkTest {
    private static final Bytes KEY = Bytes.utf8("k");

    @ParameterizedTest
    @CsvSource({"GRPC_JAVA, false", "COMMAND_LINE, false", "GRPC_JAVA, true"})
    void receivesALargeValueOnce(ChannelKind kind, boolean watches) throws Exception {
        Bytes value = Bytes.wrap(new byte[watches ? 1_000_000 : 450_000]);
        try (EmbeddedMember member =
                        EmbeddedMember.inMemory().listen("http://127.0.0.1:0").start();
                SlowRelay link = new SlowRelay(member.clientUrls().getFirst(), 140_000);
                RemoteServices client = kind.client(
                        List.of(link.url()), RemoteSettings.defaults().withTimeLimit(Duration.ofMinutes(1)))) {
            long revision =
                    member.kv().put(PutRequest.of(KEY, value)).join().header().revision();
            if (watches) {
                try (WatchStream watch = client.watches().open(() -> {})) {
                    watch.create(WatchCreateRequest.of(KeyRange.single(KEY)).from(revision));
                    assertThat(Results.next(watch).created()).isTrue();
                    assertThat(Results.next(watch).events()).hasSize(1);
                }
            } else {
                assertThat(client.kv().range(RangeRequest.of(KEY)).get().kvs()).hasSize(1);
            }
            assertThat(link.bytes()).isLessThan(value.length() + 50_000L);
        }
    }
}
