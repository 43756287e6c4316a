/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.tests.client.Results.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.quorate.Entry;
import dev.quorate.Hold;
import dev.quorate.HoldLostException;
import dev.quorate.Quorate;
import dev.quorate.Subscription;
import dev.quorate.Txn;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.seed.Tally;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The store that {@link Quorate#fencedBy} returns. */
abstract class FenceCases extends QuorateCases {
    private static final Duration HOUR = Duration.ofHours(1);

    private final Quorate part = another(builder -> builder.ttl(HOUR)).namespace(prefix);

    FenceCases(QuorateContract target) {
        super(target);
    }

    private static void assertLost(Runnable write) {
        assertThatExceptionOfType(HoldLostException.class).isThrownBy(write::run);
    }

    @Test
    @Tag("slow")
    void followsTheModel() {
        Tally.requireEach(FenceModel.Rule.class, 1, 20, seed -> {
            try (Quorate run = part.namespace(seed + "/")) {
                return new FenceModel(run, seed).run();
            }
        });
    }

    @Test
    void returnsWhatTheStoreReturns() throws InterruptedException {
        try (Hold hold = part.lock("lock")) {
            Quorate fenced = part.fencedBy(hold);
            assertThat(fenced.put("key", "1", HOUR)).isEqualTo(entry("key").revision());
            assertThat(fenced.update("key", _ -> "2")).isEqualTo(entry("key"));
            assertThat(entry("key").lease()).isNotZero();
            Txn.Result result = fenced.txn()
                    .when(Txn.absent("key"))
                    .otherwise(Txn.get("key"), Txn.put("other", ""))
                    .commit();
            assertThat(result.succeeded()).isFalse();
            assertThat(result.get(0)).hasValue(entry("key"));
            assertThat(result.revision()).isEqualTo(entry("other").revision());
        }
    }

    private Entry entry(String key) {
        return part.get(key).orElseThrow();
    }

    @Test
    void keepsTheLeaseOfTheClaimThatFencesIt() {
        try (Hold claim = part.tryClaim("claimed", "first").orElseThrow()) {
            part.fencedBy(claim).put("claimed", "second");
            part.fencedBy(claim).txn().then(Txn.put("claimed", "third")).commit();
            assertThat(entry("claimed").text()).isEqualTo("third");
        }
        assertThat(part.get("claimed")).isEmpty();
    }

    @Test
    void needsEachOfItsHolds() throws InterruptedException {
        try (Hold kept = part.lock("kept")) {
            Hold lost = part.lock("lost");
            Quorate first = part.fencedBy(lost).fencedBy(kept);
            Quorate second = part.fencedBy(kept).fencedBy(lost);
            first.put("key", "both");
            get(store.services().leases().revoke(leaseOf(lost.guard().range().key())));
            assertLost(() -> first.put("key", "one"));
            assertLost(() -> second.put("key", "one"));
            assertThat(entry("key").text()).isEqualTo("both");
            assertThat(kept.isHeld()).isTrue();
        }
    }

    @Test
    void fencesNoOtherMethod() throws InterruptedException {
        Hold closed = part.lock("lock");
        Quorate fenced = part.fencedBy(closed);
        closed.close();
        try (Hold hold = fenced.lock("lock");
                Subscription _ = fenced.register("registered", "here")) {
            hold.publish("value");
            assertThat(fenced.holder("lock").map(Entry::text)).hasValue("value");
            assertThat(fenced.txn().then(Txn.get("registered")).commit().get(0)).isPresent();
            get(fenced.services().kv().put(Txn.put("raw", "")));
        }
    }

    @Test
    void closesNothingButEndsWithTheStore() throws InterruptedException {
        Quorate fenced = part.fencedBy(part.lock("lock"));
        Quorate inner = fenced.namespace(Bytes.utf8("inner/"));
        fenced.register("kept", "");
        inner.register("ended", "");
        fenced.close();
        inner.close();
        fenced.put("key", "");
        assertThat(part.get("kept")).isPresent();
        assertThat(part.get("inner/ended")).isEmpty();
        part.close();
        assertThatIllegalStateException().isThrownBy(() -> fenced.put("key", ""));
    }
}
