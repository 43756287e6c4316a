/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.seed.TestSeed;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class KeyTreeTest {
    private static Event event(EventType type, int key, long revision) {
        return new Event(type, new KeyValue(Bytes.utf8("k" + (100_000 + key)), 0, revision, 0, Bytes.EMPTY, 0), null);
    }

    @Test
    @Tag("slow")
    void agreesWithAMapAndLeavesEarlierTreesUnchanged() {
        checkRandomSteps(3000);
    }

    @Test
    void agreesWithAMapAndLeavesEarlierTreesUnchangedInAShortRun() {
        checkRandomSteps(200);
    }

    private void checkRandomSteps(int steps) {
        Random random = TestSeed.random();
        Map<Bytes, KeyValue> expected = new TreeMap<>();
        KeyTree tree = KeyTree.EMPTY;
        for (int i = 0; i < steps; i++) {
            Event event = event(random.nextBoolean() ? EventType.PUT : EventType.DELETE, random.nextInt(60), i);
            KeyTree next = tree.apply(event);
            assertThat(tree).containsExactlyElementsOf(expected.values());
            FakeHistory.apply(expected, event);
            assertThat(next.get(event.kv().key()))
                    .isEqualTo(expected.get(event.kv().key()));
            tree = next;
        }
    }

    @Test
    void staysLowForKeysInOrder() {
        KeyTree rising = KeyTree.EMPTY;
        KeyTree falling = KeyTree.EMPTY;
        for (int i = 0; i < 16_384; i++) {
            rising = rising.apply(event(EventType.PUT, i, 1));
            falling = falling.apply(event(EventType.PUT, 16_384 - i, 1));
        }
        assertThat(List.of(rising.height(), falling.height())).allMatch(height -> height <= 2 * 14);
        for (int i = 16; i < 16_384; i++) {
            rising = rising.apply(event(EventType.DELETE, i, 2));
        }
        assertThat(rising.size()).isEqualTo(16);
        assertThat(rising.height()).isLessThanOrEqualTo(2 * 4);
    }
}
