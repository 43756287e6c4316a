/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class FairQueueTest {
    private static final Bytes ALICE = Bytes.utf8("alice");
    private static final Bytes BOB = Bytes.utf8("bob");

    private final FairQueue<String> queue = new FairQueue<>(6);

    private @Nullable String add(String address, Bytes user, String... items) {
        String dropped = null;
        for (String item : items) {
            dropped = queue.add(address, user, item);
        }
        return dropped;
    }

    private List<String> drain() {
        List<String> items = new ArrayList<>();
        for (String next = queue.poll(); next != null; next = queue.poll()) {
            items.add(next);
        }
        return items;
    }

    @Test
    void servesAddressesInTurn() {
        add("10.0.0.1", ALICE, "a1", "a2", "a3");
        add("10.0.0.2", ALICE, "b1");
        add("10.0.0.3", ALICE, "c1", "c2");
        assertThat(drain()).containsExactly("a1", "b1", "c1", "a2", "c2", "a3");
        assertThat(queue.size()).isZero();
    }

    @Test
    void servesUsersOfAnAddressInTurn() {
        add("10.0.0.1", ALICE, "a1", "a2", "a3");
        add("10.0.0.1", BOB, "b1", "b2");
        assertThat(drain()).containsExactly("a1", "b1", "a2", "b2", "a3");
    }

    @Test
    void givesAnAddressWithManyUsersNoLargerShare() {
        add("10.0.0.1", ALICE, "a1");
        add("10.0.0.1", BOB, "b1");
        add("10.0.0.1", Bytes.utf8("carol"), "c1");
        add("10.0.0.2", ALICE, "d1", "d2");
        assertThat(drain()).containsExactly("a1", "d1", "b1", "d2", "c1");
    }

    @Test
    void dropsTheNewestItemOfTheLargestAddressWhenFull() {
        assertThat(add("10.0.0.1", ALICE, "a1", "a2", "a3", "a4")).isNull();
        assertThat(add("10.0.0.2", BOB, "b1", "b2")).isNull();
        assertThat(add("10.0.0.2", BOB, "b3")).isEqualTo("a4");
        assertThat(add("10.0.0.3", BOB, "c1")).isEqualTo("b3");
        assertThat(add("10.0.0.1", ALICE, "a5")).isEqualTo("a5");
        assertThat(queue.size()).isEqualTo(6);
    }

    @Test
    void dropsTheNewestItemOfTheLargestUserOfThatAddress() {
        add("10.0.0.1", ALICE, "a1", "a2", "a3", "a4", "a5", "a6");
        assertThat(add("10.0.0.1", BOB, "b1")).isEqualTo("a6");
        assertThat(drain()).containsExactly("a1", "b1", "a2", "a3", "a4", "a5");
    }

    @Test
    void dropsANewItemWhenAllAddressesAreEqual() {
        for (int i = 1; i <= 6; i++) {
            add("10.0.0." + i, ALICE, "x");
        }
        assertThat(add("10.0.0.7", ALICE, "new")).isEqualTo("new");
    }
}
