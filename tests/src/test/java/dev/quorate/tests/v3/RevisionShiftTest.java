/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.v3;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.quorate.wire.etcdserverpb.RangeResponse;
import dev.quorate.wire.etcdserverpb.TxnRequest;
import java.util.List;
import org.junit.jupiter.api.Test;

class RevisionShiftTest {
    private static final long FIRST = 22_000_000_000_000L;

    private final RevisionShift shift = new RevisionShift(FIRST);

    private static ByteString read(long revision) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        txn.addSuccessBuilder().getRequestRangeBuilder().setLimit(7).setRevision(revision);
        return txn.build().toByteString();
    }

    private static ByteString found(long revision) {
        RangeResponse.Builder range = RangeResponse.newBuilder();
        range.addKvsBuilder().setVersion(7).setModRevision(revision);
        return range.build().toByteString();
    }

    @Test
    void shiftsOnlyRevisions() {
        assertThat(shift.request(Call.TXN, read(7))).isEqualTo(read(FIRST + 6));
        assertThat(shift.response(Call.RANGE, found(FIRST + 6))).isEqualTo(found(7));
    }

    @Test
    void keepsSpecialRevisionsAndMalformedRequests() {
        for (ByteString request : List.of(read(0), read(-1), read(Long.MAX_VALUE), read(7).substring(0, 7))) {
            assertThat(shift.request(Call.TXN, request)).isEqualTo(request);
        }
    }

    @Test
    void doesNotHideARevisionFromBeforeTheJump() {
        for (long wrong : List.of(1L, 7L, FIRST - 1, FIRST - 2)) {
            assertThat(List.of(found(wrong), found(0), found(-1)))
                    .doesNotContain(shift.response(Call.RANGE, found(wrong)));
        }
    }
}
