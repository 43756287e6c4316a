/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.simulation;

import dev.quorate.raft.spi.Message;
import java.util.ArrayList;
import java.util.List;

/** Draws member IDs that expose code which truncates an ID, or treats it as signed. */
public final class RandomIds {
    private static final List<Long> RESERVED = List.of(Message.NOBODY, Message.LOG_STORAGE, Message.STATE_MACHINE);
    private static final List<Long> EXTREMES =
            List.of(1L, -3L, Long.MAX_VALUE, Long.MIN_VALUE, 1L << 31, 1L << 32, 0xFFFF_FFFFL);

    private RandomIds() {}

    /** Returns distinct IDs. Most of them share their low bits, or all but one bit, with an earlier one. */
    public static List<Long> draw(Chance chance, int count) {
        List<Long> ids = new ArrayList<>();
        while (ids.size() < count) {
            long earlier = ids.isEmpty() ? any(chance) : ids.get(chance.dice(ids.size()));
            long id = switch (chance.dice(6)) {
                case 0 -> any(chance);
                case 1 -> EXTREMES.get(chance.dice(EXTREMES.size()));
                case 2 -> earlier ^ Long.MIN_VALUE;
                case 3 -> earlier ^ (1L << chance.dice(Long.SIZE));
                default -> earlier ^ (any(chance) << (16 * (1 + chance.dice(3))));
            };
            if (!RESERVED.contains(id) && !ids.contains(id)) {
                ids.add(id);
            }
        }
        return List.copyOf(ids);
    }

    private static long any(Chance chance) {
        long bits = 0;
        for (int i = 0; i < 4; i++) {
            bits = (bits << 16) | chance.dice(1 << 16);
        }
        return bits;
    }
}
