/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.error.EtcdError;
import dev.quorate.recipe.Scheduler;
import dev.quorate.recipe.WorkLog;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.logging.LogRecord;
import org.junit.jupiter.api.Test;

/** The log of work that keeps failing, in virtual time. */
class WorkLogTest implements Scheduler {
    private String outage = "";
    private final WorkLog work = new WorkLog(this, () -> "the job " + WorkLog.quote("a\nb"), () -> outage);
    private long seconds;

    @Override
    public long nanos() {
        return TimeUnit.SECONDS.toNanos(seconds);
    }

    @Override
    public Future<?> schedule(Runnable task, long delayNanos) {
        return new CompletableFuture<>();
    }

    private void failFor(int duration) {
        for (int i = 0; i < duration; i++, seconds++) {
            work.failed(new CompletionException(EtcdError.NO_LEADER.exception()));
        }
        work.succeeded();
    }

    @Test
    void saysWhyThereIsNoConnection() {
        try (LibraryLog log = new LibraryLog("the job")) {
            outage = "cannot connect to a";
            failFor(11);
            assertThat(log.records).extracting(LogRecord::getMessage).anyMatch(text -> text.endsWith("; " + outage));
        }
    }

    @Test
    void reportsOnlyALongSeriesOfFailuresAndItsEnd() {
        try (LibraryLog log = new LibraryLog("the job")) {
            failFor(9);
            failFor(60);
            failFor(9);
            assertThat(log.records)
                    .extracting(LogRecord::getMessage)
                    .containsExactly(
                            "the job \"a?b\" has failed 11 times in 10 s and keeps trying: etcdserver: no leader",
                            "the job \"a?b\" works again");
        }
    }
}
