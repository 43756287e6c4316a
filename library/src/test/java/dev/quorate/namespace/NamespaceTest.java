/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.namespace;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.KeyValues;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.TxnRequest;
import java.util.List;
import org.junit.jupiter.api.Test;

class NamespaceTest {
    private final Namespace namespace = new Namespace(Bytes.utf8("app/"));

    private static KeyRange range(String key, String end) {
        return new KeyRange(Bytes.utf8(key), Bytes.utf8(end));
    }

    @Test
    void addsThePrefixToKeysAndEnds() {
        assertThat(namespace.add(range("a", ""))).isEqualTo(range("app/a", ""));
        assertThat(namespace.add(range("a", "c"))).isEqualTo(range("app/a", "app/c"));
        assertThat(namespace.add(range("a", "\0"))).isEqualTo(range("app/a", "app0"));
    }

    @Test
    void addsThePrefixInsideTransactions() {
        PutRequest put = PutRequest.of(Bytes.utf8("k"), Bytes.utf8("v"));
        Compare compare = Compare.value(Bytes.utf8("c"), CompareResult.EQUAL, Bytes.utf8("v"));
        TxnRequest inner = new TxnRequest(List.of(compare), List.of(put), List.of());
        TxnRequest added = namespace.add(new TxnRequest(List.of(), List.of(), List.of(inner)));
        TxnRequest changed = (TxnRequest) added.failure().get(0);
        assertThat(changed.compares().get(0).range()).isEqualTo(range("app/c", ""));
        assertThat(((PutRequest) changed.success().get(0)).key()).isEqualTo(Bytes.utf8("app/k"));
    }

    @Test
    void removesThePrefixFromResponses() {
        KeyValue stored = new KeyValue(Bytes.utf8("app/k"), 1, 2, 3, Bytes.utf8("v"), 4);
        RangeResponse response = namespace.remove(
                new RangeResponse(ResponseHeader.ofRevision(5), KeyValues.of(List.of(stored)), true, 6));
        assertThat(response.kvs()).containsExactly(new KeyValue(Bytes.utf8("k"), 1, 2, 3, Bytes.utf8("v"), 4));
        assertThat(response.count()).isEqualTo(6);
    }
}
