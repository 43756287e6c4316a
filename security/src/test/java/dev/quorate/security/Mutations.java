/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.security;

import java.util.List;
import java.util.Random;

/** Random edits of a text. The property {@code quorate.seed} selects other edits. */
final class Mutations {
    private final Random random;
    private final List<String> pieces;

    /** @param pieces texts to insert, besides single characters */
    Mutations(String... pieces) {
        long seed = Long.getLong("quorate.seed", 1);
        System.out.println("mutations with -Dquorate.seed=" + seed);
        this.random = new Random(seed);
        this.pieces = List.of(pieces);
    }

    String piece() {
        return pieces.get(random.nextInt(pieces.size()));
    }

    /** Returns the text after one to three insertions, deletions or replacements. */
    String of(String text) {
        StringBuilder edited = new StringBuilder(text);
        for (int edits = 1 + random.nextInt(3); edits > 0; edits--) {
            int start = random.nextInt(edited.length() + 1);
            String piece = random.nextBoolean() ? piece() : String.valueOf((char) random.nextInt(256));
            int removed = random.nextBoolean() ? piece.length() : random.nextInt(8);
            edited.replace(start, start + removed, random.nextInt(5) == 0 ? "" : piece);
        }
        return edited.toString();
    }
}
