/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.app;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.mvcc.index.KeyIndex;
import java.util.List;
import org.junit.jupiter.api.Test;

class LongKeyQuotaTest {
    private final KeyIndex index = new KeyIndex();
    private final LongKeyQuota quota =
            new LongKeyQuota(10_000, () -> index.publish().longKeyBytes());

    private static Bytes key(String letter, int length) {
        return Bytes.utf8(letter.repeat(length));
    }

    private static PutRequest put(int keyBytes) {
        return PutRequest.of(key("p", keyBytes), Bytes.EMPTY);
    }

    @Test
    void countsEachLongKeyOnceUntilItIsDeletedAndCompacted() {
        index.put(key("a", 1024), 2, 0, 2, 1);
        index.put(key("b", 8000), 3, 0, 3, 1);
        index.put(key("b", 8000), 4, 0, 3, 2);
        assertThat(quota.admits(put(2000))).isTrue();
        assertThat(quota.admits(put(2001))).isFalse();
        index.tombstone(key("b", 8000), 5, 0);
        assertThat(quota.admits(put(2001))).isFalse();
        index.compact(5, 10);
        assertThat(quota.admits(put(10_000))).isTrue();
    }

    @Test
    void admitsShortKeysBeyondTheLimit() {
        index.put(key("b", 20_000), 2, 0, 2, 1);
        assertThat(quota.admits(put(1024))).isTrue();
        assertThat(quota.admits(put(1025))).isFalse();
    }

    @Test
    void countsTheLargerBranchOfATransaction() {
        TxnRequest either = new TxnRequest(List.of(), List.of(put(6000)), List.of(put(7000)));
        assertThat(quota.admits(either)).isTrue();
        assertThat(quota.admits(new TxnRequest(List.of(), List.of(), List.of(either, put(3001)))))
                .isFalse();
    }
}
