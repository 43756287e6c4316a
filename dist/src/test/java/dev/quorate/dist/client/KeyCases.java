/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Entry;
import org.junit.jupiter.api.Test;

/** Keys, lists and transactions. */
abstract class KeyCases extends QuorateCases {
    KeyCases(QuorateContract target) {
        super(target);
    }

    @Test
    void storesReadsAndDeletes() {
        assertThat(store.get(key("a"))).isEmpty();
        long revision = store.put(key("a"), "grüß \uD83D\uDE00");
        Entry entry = another().get(key("a")).orElseThrow();
        assertThat(entry.key()).isEqualTo(key("a"));
        assertThat(entry.text()).isEqualTo("grüß \uD83D\uDE00");
        assertThat(entry.revision()).isEqualTo(revision);
        assertThat(store.delete(key("a"))).isTrue();
        assertThat(store.delete(key("a"))).isFalse();
        assertThat(store.get(key("a"))).isEmpty();
    }
}
