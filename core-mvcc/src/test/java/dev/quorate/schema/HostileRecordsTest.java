/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.api.mutation.Mutations;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/**
 * Fuzz test: decoders of stored records must reject malformed input with an {@link IllegalArgumentException}, and no
 * other exception.
 */
class HostileRecordsTest {
    private static final List<Consumer<Bytes>> DECODERS = List.of(
            MemberRecords::decode,
            MemberRecords::decodeContext,
            MemberRecords::decodeList,
            VersionsRecord::decode,
            MemberRecords::id,
            DowngradeRecord::decode,
            HashRecord::decode,
            HashRecord::decodeRequest,
            RevisionKeys::main,
            RevisionKeys::sub,
            RevisionKeys::isTombstone);

    private static final List<Bytes> VALID_RECORDS = List.of(
            MemberRecords.encodeContext(new MemberRecords.Context(
                    new Member(-3, "na\"me\u2028", List.of("http://a:1", "http://b:2"), List.of("http://c"), true),
                    true)),
            new ConfStateRecord(List.of(1L, -1L), List.of(2L), List.of(3L), List.of(4L), true).encode(),
            Bytes.utf8("{\"target-version\":\"3.6.0\",\"enabled\":true,\"other\":[{\"a\":[1,-2e3,null]},\"\\u00e4\"]}"),
            MemberRecords.encodeAll(List.of(new Member(1, "a", List.of("http://a:1"), List.of(), false))),
            new VersionsRecord("3.7.1", "3.7.0", "3.6.0").encode(),
            HashRecord.encodeRequest(7),
            new HashRecord(7, -2, -1, 6).encode(),
            RevisionKeys.ofTombstone(5, 6));

    @Test
    void rejectsDeepNesting() {
        byte[] deep = ("{\"x\":" + "[".repeat(200_000)).getBytes(StandardCharsets.UTF_8);
        assertThat(catchThrowable(() -> MemberRecords.decode(Bytes.wrap(deep))))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void malformedRecordsCauseOnlyIllegalArgumentException() {
        Mutations.ofFamily(IllegalArgumentException.class, DECODERS)
                .checkMutationsOf(VALID_RECORDS.stream().map(Mutations::input).toArray(String[]::new));
    }
}
