/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.wire;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.message.EncodedResponse;
import dev.quorate.api.message.ResponseMessages;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.KeyValues;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.wire.rpc.Rpc;
import dev.quorate.wire.rpc.RpcTable;
import dev.quorate.wire.rpc.UnaryRpc;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Compares the table of RPCs with the services that etcd declares. */
class RpcTableTest {
    @Test
    void bindsEveryDeclaredRpcOnce() {
        assertThat(RpcTable.ALL.stream().map(Rpc::descriptor))
                .containsExactlyInAnyOrderElementsOf(MethodsTest.DECLARED.values());
    }

    @Test
    void encodesLargeRangesWithoutCopyingTheRecords() {
        KeyValues kvs = KeyValues.of(List.of(new KeyValue(Bytes.utf8("k"), 1, 2, 3, Bytes.wrap(new byte[100_000]), 4)));
        RangeResponse response = new RangeResponse(ResponseHeader.ofRevision(9), kvs, true, 7);
        ProtoWriter whole = new ProtoWriter();
        ResponseMessages.write(whole, response);

        @SuppressWarnings("unchecked")
        UnaryRpc<?, RangeResponse> range = (UnaryRpc<?, RangeResponse>) RpcTable.ALL.stream()
                .filter(rpc -> rpc.name().equals("etcdserverpb.KV/Range"))
                .findFirst()
                .orElseThrow();
        EncodedResponse encoded = range.encode(response, ResponseMemory.UNLIMITED);
        assertThat(encoded.next(Integer.MAX_VALUE)).isEqualTo(whole.toBytes());
        EncodedResponse again = range.encode(response, ResponseMemory.UNLIMITED);
        again.next(100);
        assertThat(again.next(100).sharedArray()).isSameAs(kvs.packed().sharedArray());
    }

    @Test
    void letsLearnersServeTheRpcsThatEtcdAllows() {
        assertThat(RpcTable.ALL.stream().filter(Rpc::servedByLearners).map(Rpc::name))
                .containsExactly(
                        "etcdserverpb.KV/Range",
                        "etcdserverpb.Maintenance/Status",
                        "etcdserverpb.Maintenance/Snapshot");
    }
}
