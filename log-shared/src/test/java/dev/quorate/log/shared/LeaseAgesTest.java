/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.log.shared.log.Fields;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

class LeaseAgesTest {
    private LeaseAges ages = new LeaseAges();
    private long index;

    private Bytes stored() {
        ProtoWriter out = new ProtoWriter();
        ages.writeTo(out);
        return out.toBytes();
    }

    private void stallAfter(long millis) {
        ages.elapse(index, millis, index + 1);
        index += 2;
        ages.stall(index);
        ages = LeaseAges.read(new Fields(stored()));
    }

    @Test
    void givesTheGraceOfAStallOnceBetweenTwoRenewals() {
        ages.touch(1, ++index);
        stallAfter(12_000);
        assertThat(ages.remainingMillis(1, 20)).isEqualTo(20_000);
        ages.touch(2, ++index);
        stallAfter(12_000);
        assertThat(ages.remainingMillis(1, 20)).isEqualTo(8_000);
        assertThat(ages.remainingMillis(2, 20)).isEqualTo(20_000);
        assertThat(ages.remainingMillis(3, 20)).as("imported").isEqualTo(8_000);
        ages.touch(2, ++index);
        stallAfter(12_000);
        assertThat(ages.remainingMillis(1, 20)).isZero();
        assertThat(ages.remainingMillis(2, 20)).isEqualTo(20_000);
        ages.outage(++index);
        assertThat(ages.remainingMillis(1, 20)).isEqualTo(20_000);
    }

    @Test
    void forgetsStallsThatNoLeaseNeeds() {
        for (int i = 0; i < 1000; i++) {
            ages.touch(1, ++index);
            stallAfter(1);
        }
        assertThat(stored().length()).isLessThan(40);
    }

    @Test
    void storesStallsBeforeTheBytesOfFormatOne() {
        ages.touch(9, ++index);
        assertThat(HexFormat.of().formatHex(stored().toArray())).isEqualTo("0800080008000801" + "08090801");
        stallAfter(5);
        assertThat(HexFormat.of().formatHex(stored().toArray()))
                .isEqualTo("120408030805" + "0805080308000800" + "080908010800");
    }
}
