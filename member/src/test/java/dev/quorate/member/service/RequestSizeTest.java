/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.model.PutRequest;
import dev.quorate.member.app.TestMember;
import dev.quorate.schema.Command;
import dev.quorate.schema.CommandHeader;
import dev.quorate.schema.Commands;
import org.junit.jupiter.api.Test;

class RequestSizeTest {
    private static PutRequest put(int bytes) {
        return PutRequest.of(Bytes.utf8("k"), Bytes.wrap(new byte[bytes]));
    }

    /** A request ID takes seven to ten bytes, and the time at least eight. */
    @Test
    void theTimeOfAnEntryDoesNotCountAgainstTheLimit() {
        try (TestMember test = new TestMember(TestMember.voter(1))) {
            test.log.lead(1);
            int limit = test.member.settings().requestBytesMax();
            int overhead = Commands.encode(CommandHeader.of(-1), new Command.Put(put(limit)))
                            .length()
                    - limit;
            assertThat(TestMember.get(test.services().kv().put(put(limit - overhead)))
                            .header()
                            .revision())
                    .isEqualTo(2);
            TestMember.fails(test.services().kv().put(put(limit - overhead + 4)), EtcdError.REQUEST_TOO_LARGE);
        }
    }
}
