/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyValue;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class PageSizesTest {
    @Test
    void asksASlowLinkForWhatItCarriesInTwoSeconds() {
        List<KeyValue> page =
                Collections.nCopies(100, new KeyValue(Bytes.EMPTY, 1, 1, 1, Bytes.wrap(new byte[10_000]), 0));
        assertThat(PageSizes.after(page, 1_000_000)).isEqualTo(209);
        assertThat(PageSizes.after(page, 4_000_000_000L)).isEqualTo(50);
    }
}
