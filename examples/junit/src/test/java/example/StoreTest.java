/* SPDX-License-Identifier: Apache-2.0 */
package example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.quorate.Quorate;
import dev.quorate.junit.QuorateTest;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

@QuorateTest
class StoreTest {
    @BeforeEach
    void fill(Quorate store) {
        store.put("stock/tea", "3");
    }

    @Test
    void sellsTea(Quorate store) {
        store.compareAndSet("stock/tea", "3", "2");
        assertEquals("2", store.get("stock/tea").orElseThrow().text());
    }
}
