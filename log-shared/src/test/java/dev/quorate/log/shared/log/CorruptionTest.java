/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.log.shared.loop.Loop;
import dev.quorate.member.runtime.SystemClock;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import org.junit.jupiter.api.Test;

class CorruptionTest {
    private final Corruption corruption =
            new Corruption(new Loop(new ScheduledThreadPoolExecutor(0), new SystemClock(), () -> {}, failure -> {}));

    @Test
    void countsAFaultOnlyIfTheSameServerShowsItTwice() {
        failScrub("primary");
        failScrub("deposed");
        failScrub("primary");
        assertThat(corruption.needsSnapshot()).isFalse();

        failScrub("primary");
        assertThat(corruption.needsSnapshot()).isTrue();
    }

    private void failScrub(String server) {
        corruption.surveyed(server);
        Scrub scrub = Scrub.of();
        scrub.fault = "a part is missing";
        corruption.scrubbed(scrub, true);
    }
}
