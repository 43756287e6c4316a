/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.raft.spi.RaftLog;
import dev.quorate.server.app.MemberRemovedException;
import dev.quorate.server.feature.FeatureException;
import dev.quorate.server.feature.MemberFeature;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A feature that cannot record a failure of the member, because the disk is full too. */
class MemberLifecycleTest {
    private final MemberLifecycle lifecycle = new MemberLifecycle();

    @BeforeEach
    void installFeature() {
        lifecycle.install(List.of(new MemberFeature() {
            @Override
            public void start(RaftLog log, BooleanSupplier ready) {}

            @Override
            public void startInstance(StartingInstance instance, BooleanSupplier ready) {}

            @Override
            public Throwable onFailure(Throwable cause) {
                throw new FeatureException("cannot write to data dir d: No space left on device");
            }
        }));
    }

    @Test
    void reportsBothFailuresAndTheRemedy() {
        lifecycle.fail(new IllegalStateException("the log is corrupt"));
        assertThat(lifecycle.failure().join())
                .isInstanceOf(FeatureException.class)
                .hasMessageContainingAll("No space left on device", "free space", "the log is corrupt");
    }

    @Test
    void aRemovalStaysARemoval() {
        lifecycle.fail(new MemberRemovedException());
        assertThat(lifecycle.failure().join()).isInstanceOf(MemberRemovedException.class);
    }
}
