/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.apply;

import static dev.quorate.member.app.TestMember.get;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.member.app.TestMember;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class WatchDispatcherTest {
    private static final Bytes KEY = Bytes.utf8("key");
    private static final PutRequest LARGE = PutRequest.of(Bytes.utf8("other"), Bytes.wrap(new byte[1_000_000]));

    private final TestMember test = new TestMember(TestMember.voter(1));

    @AfterEach
    void close() {
        test.close();
    }

    @Test
    void readsChangesFromStorageWhenTheQueueHasTooManyBytes() {
        test.log.lead(1);
        WatchStream stream = test.services().watches().open(() -> {});
        stream.create(WatchCreateRequest.of(KeyRange.single(KEY)));
        assertThat(storageCallsToDeliver(stream, 20)).isPositive();
        assertThat(storageCallsToDeliver(stream, 1)).isZero();
    }

    @Test
    void sleepsWithoutStreamsAndServesALaterOneFromStorage() {
        test.log.lead(1);
        test.member.dispatchWatchEvents();
        long skipped =
                get(test.services().kv().put(PutRequest.of(KEY, KEY))).header().revision();
        assertThat(test.member.dispatchWatchEvents()).isFalse();

        WatchStream stream = test.services().watches().open(() -> {});
        stream.create(WatchCreateRequest.of(KeyRange.single(KEY)).from(skipped));
        test.member.dispatchWatchEvents();
        assertThat(revisions(stream)).containsExactly(skipped);
        assertThat(storageCallsToDeliver(stream, 0)).isZero();
    }

    private static List<Long> revisions(WatchStream stream) {
        List<Long> revisions = new ArrayList<>();
        for (WatchResponse response = stream.poll(); response != null; response = stream.poll()) {
            response.events().forEach(event -> revisions.add(event.kv().modRevision()));
        }
        return revisions;
    }

    /** Writes the key before and after large values while the dispatcher pauses. Checks that both events arrive. */
    private long storageCallsToDeliver(WatchStream stream, int largeValues) {
        long first =
                get(test.services().kv().put(PutRequest.of(KEY, KEY))).header().revision();
        for (int i = 0; i < largeValues; i++) {
            get(test.services().kv().put(LARGE));
        }
        get(test.services().kv().put(PutRequest.of(KEY, KEY)));
        long before = test.storageCalls.get();
        test.member.dispatchWatchEvents();
        long calls = test.storageCalls.get() - before;
        assertThat(revisions(stream)).containsExactly(first, first + largeValues + 1);
        return calls;
    }
}
