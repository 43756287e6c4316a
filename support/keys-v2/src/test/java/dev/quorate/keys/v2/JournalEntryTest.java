/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.mutation.Mutations;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class JournalEntryTest {
    /** A v3 client can write any value to the key of the journal. */
    @Test
    void readsOrIgnoresMutatedEntries() {
        Mutations mutations = new Mutations(
                IOException.class, // never thrown
                text -> JournalEntry.parse(text).map(JournalEntry::path).ifPresent(path -> {
                    assertThat(path.text()).startsWith("/").doesNotContain("//", "/../", "/./");
                    assertThat(NodePath.of(path.text())).isEqualTo(path);
                }));

        mutations.checkMutationsOf("set /a/b", "refresh /a/../b/./c/", "compareAndSwap //_a");
    }
}
