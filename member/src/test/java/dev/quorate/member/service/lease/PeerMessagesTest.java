/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service.lease;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.mutation.Mutations;
import dev.quorate.lease.LeaseTime;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class PeerMessagesTest {
    @Test
    void decodesOrRefusesMutatedMessages() {
        List<Consumer<Bytes>> decoders = List.of(
                PeerMessages::decodeKeepAliveRequest,
                PeerMessages::decodeKeepAliveResponse,
                PeerMessages::decodeTimeToLiveRequest,
                PeerMessages::decodeTimeToLiveResponse);

        Mutations.ofFamily(MalformedProtoException.class, decoders)
                .checkMutationsOf(
                        Mutations.input(PeerMessages.encodeKeepAliveResponse(1, 2)),
                        Mutations.input(PeerMessages.encodeTimeToLiveRequest(1, true)),
                        Mutations.input(PeerMessages.encodeTimeToLiveResponse(
                                1, new LeaseTime(2, 3, List.of(Bytes.utf8("a"))))));
    }
}
