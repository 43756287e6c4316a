/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tracing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.mutation.Mutations;
import dev.quorate.tracing.LastAnswer.Answer;
import org.junit.jupiter.api.Test;

class LastAnswerTest {
    @Test
    void parsesOrRefusesMutatedResponses() {
        Mutations mutations = new Mutations(MalformedProtoException.class, input -> {
            Answer answer = Answer.parse(Bytes.wrap(Mutations.bytes(input)));
            assertThat(answer.rejectedSpans()).isNotNegative();
        });
        mutations.checkMutationsOf("", response(3, "too old"), response(-1, "") + "\20\1");
        assertThat(mutations.checkLargest(1_000_000, "", response(1, "a"), "")).isTrue();
    }

    private static String response(long rejected, String text) {
        Bytes partial = new ProtoWriter().varint(1, rejected).string(2, text).toBytes();
        return Mutations.input(new ProtoWriter().bytes(1, partial).toBytes());
    }
}
