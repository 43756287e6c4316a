/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.space;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.mutation.Mutations;
import dev.quorate.server.datadir.Volume;
import dev.quorate.server.feature.space.SpaceUsage.Work;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SpaceUsageTest {
    @Test
    void decodesOrRefusesMutatedMessages() {
        SpaceUsage limited = new SpaceUsage(1 << 30, 1 << 20, 1L << 31, 1L << 40, 1 << 26, 9, Work.BACKING_OFF, false);
        SpaceUsage unlimited = new SpaceUsage(5, 4, -1, Volume.UNLIMITED_BYTES, 0, -1, Work.DEFRAGMENTING, true);
        new Mutations(MalformedProtoException.class, input -> {
                    SpaceUsage usage = SpaceUsage.decode(Bytes.wrap(Mutations.bytes(input)));
                    assertThat(SpaceUsage.decode(usage.encode())).isEqualTo(usage);
                    usage.needsCompaction(true); // the leader computes with any accepted numbers
                    usage.needsDefragmentation(true);
                })
                .checkMutationsOf(Mutations.input(limited.encode()), Mutations.input(unlimited.encode()));
    }

    @ParameterizedTest
    @ValueSource(longs = {-1, 4, 1L << 32})
    void refusesUnknownWork(long work) {
        assertThatThrownBy(() ->
                        SpaceUsage.decode(new ProtoWriter().varint(7, work).toBytes()))
                .isInstanceOf(MalformedProtoException.class)
                .hasMessage("work " + work + " is unknown");
    }
}
