/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.SequenceInputStream;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ReadLimitTest {
    private final ReadLimit limit = new ReadLimit(1);

    @Test
    void readsAllPiecesUpToTheLimit() throws IOException {
        for (int size : new int[] {0, 1, 8191, 8192, 8193, 1 << 20}) {
            byte[] content = new byte[size];
            new Random(size).nextBytes(content);
            var pieces = new SequenceInputStream(
                    new ByteArrayInputStream(content, 0, size / 3), new ByteArrayInputStream(content, size / 3, size));

            assertThat(limit.read(pieces)).isEqualTo(content);
        }
    }

    @Test
    void refusesALargerInputWithoutReadingItsRest() {
        var large = new ByteArrayInputStream(new byte[3 << 20]);

        assertThatIOException().isThrownBy(() -> limit.read(large)).withMessage("it is larger than 1 MiB");
        assertThat(large.available()).isGreaterThan(1 << 20);
        assertThatIOException().isThrownBy(() -> limit.read(new ByteArrayInputStream(new byte[(1 << 20) + 1])));
    }
}
