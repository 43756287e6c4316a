/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.server.feature.backup.segment.Segment;
import dev.quorate.server.feature.backup.segment.SegmentName;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** The parsers of the log archive accept a mutation as a whole, or refuse it in their declared way. */
class SegmentMutationTest {
    private static final int MUTATIONS = 3000;

    private final Random random = TestSeed.random();

    @Test
    void decodesOnlySegmentsThatAReplayCanWalk() {
        int accepted = 0;
        for (int i = 0; i < MUTATIONS; i++) {
            byte[] bytes = StoredFormatsTest.SEGMENT.encode().toArray();
            for (int changes = random.nextInt(3); changes >= 0; changes--) {
                bytes[random.nextInt(bytes.length)] = (byte) random.nextInt(random.nextBoolean() ? 64 : 256);
            }
            Segment segment;
            try {
                segment = Segment.decode(
                        Bytes.wrap(random.nextInt(4) == 0 ? Arrays.copyOf(bytes, random.nextInt(99)) : bytes));
            } catch (MalformedProtoException e) {
                continue;
            }
            accepted++;
            assertThat(Segment.decode(segment.encode())).isEqualTo(segment);
            assertThat(segment.link(segment.lastIndex()).index()).isEqualTo(segment.lastIndex());
            assertThat(segment.marks()).allMatch(mark -> mark.index() <= segment.lastIndex());
        }
        assertThat(accepted).isBetween(1, MUTATIONS - 1);
    }

    @Test
    void parsesANameOrReturnsNull() {
        int accepted = 0;
        for (int i = 0; i < MUTATIONS; i++) {
            StringBuilder text = new StringBuilder(StoredFormatsTest.SEGMENT.name());
            int at = random.nextInt(text.length());
            text.replace(
                    at,
                    at + random.nextInt(2),
                    String.valueOf("099f-./\u0663".charAt(random.nextInt(8)))
                            .repeat(random.nextBoolean() ? 1 : random.nextInt(22)));
            SegmentName name = SegmentName.parse(text.toString());
            if (name != null) {
                accepted++;
                assertThat(text).startsWith(SegmentName.before(name.timeline(), name.last()));
            }
        }
        assertThat(accepted).isBetween(1, MUTATIONS - 1);
    }
}
