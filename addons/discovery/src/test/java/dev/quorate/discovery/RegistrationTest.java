/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.discovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.recipe.Scheduler;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class RegistrationTest {
    private final List<Registry.Entry> entries = new ArrayList<>();
    private final List<Long> pausesSeconds = new ArrayList<>();
    private int failures;
    private int refusedWrites;
    private int emptyWatches;
    private long watchNanos;
    private long nowNanos;
    private boolean replaces; // as a v3 registry
    private boolean hasTwin; // another running member has the id "a"

    /** Registry for three members. While a member waits, the next one registers. */
    private final class FakeRegistry implements Registry {
        @Override
        public int size() throws IOException {
            if (failures > 0) {
                failures--;
                throw new UnavailableException("connection refused");
            }
            return 3;
        }

        @Override
        public List<Entry> entries() {
            return List.copyOf(entries);
        }

        @Override
        public void register(String id, String value) throws IOException {
            if (refusedWrites-- > 0) {
                throw new UnavailableException("permission denied");
            }
            if (entries.stream().noneMatch(entry -> entry.id().equals(id))) {
                entries.add(new Entry(id, value, entries.size()));
            } else if (replaces) {
                entries.replaceAll(entry -> entry.id().equals(id) ? new Entry(id, value, entry.createdIndex()) : entry);
            } else {
                throw new IOException("discovery: found duplicate id");
            }
        }

        @Override
        public void awaitChange() throws IOException {
            nowNanos += watchNanos;
            if (hasTwin) {
                register("a", "twin=http://a");
            } else if (emptyWatches-- <= 0) {
                register("other" + entries.size(), "m" + entries.size() + "=http://h" + entries.size());
            }
        }

        @Override
        public void close() {
            // holds nothing
        }
    }

    private final class FakeTimer implements Scheduler {
        @Override
        public long nanos() {
            return nowNanos;
        }

        @Override
        public Future<?> schedule(Runnable task, long nanos) {
            pausesSeconds.add(TimeUnit.NANOSECONDS.toSeconds(nanos));
            return CompletableFuture.completedFuture(null);
        }
    }

    private String join(String id, String self) throws IOException {
        return new Registration(new FakeRegistry(), new FakeTimer(), id, self).join();
    }

    @Test
    void waitsForAllMembers() throws IOException {
        assertThat(join("a", "m=http://a")).isEqualTo("m=http://a,m1=http://h1,m2=http://h2");
    }

    @Test
    void continuesAfterRestart() throws IOException {
        entries.add(new Registry.Entry("a", "m=http://a", 0));

        assertThat(join("a", "m=http://a")).startsWith("m=http://a,");
        assertThat(entries).hasSize(3);
    }

    @Test
    void refusesOtherMemberWithSameId() {
        entries.add(new Registry.Entry("a", "x=http://a", 0));

        assertThatThrownBy(() -> join("a", "m=http://a")).hasMessage("discovery: found duplicate id");
    }

    @Test
    void replacesItsOwnEntryAfterARestartUnderAnotherName() throws IOException {
        replaces = true;
        entries.add(new Registry.Entry("a", "x=http://a", 0));

        assertThat(join("a", "m=http://a")).isEqualTo("m=http://a,m1=http://h1,m2=http://h2");
    }

    @Test
    void stopsIfARunningMemberReplacesItsEntry() {
        replaces = true;
        hasTwin = true;

        assertThatThrownBy(() -> join("a", "m=http://a")).hasMessage("discovery: found duplicate id");
    }

    @Test
    void backsOffWhileItsWriteIsRefused() throws IOException {
        refusedWrites = 3;
        join("a", "m=http://a");

        assertThat(pausesSeconds).containsExactly(2L, 4L, 8L);
    }

    @Test
    void backsOffWhileWatchesEndAtOnceWithoutAChange() throws IOException {
        emptyWatches = 3;
        join("a", "m=http://a");

        assertThat(pausesSeconds).containsExactly(2L, 4L, 8L);
    }

    @Test
    void doesNotBackOffAfterLongWatches() throws IOException {
        emptyWatches = 3;
        watchNanos = TimeUnit.MINUTES.toNanos(1);
        join("a", "m=http://a");

        assertThat(pausesSeconds).isEmpty();
    }

    @Test
    void refusesFullCluster() throws IOException {
        join("a", "m=http://a");

        assertThatThrownBy(() -> join("b", "m=http://b")).hasMessage("discovery: cluster is full");
        assertThat(join("a", "m=http://a")).startsWith("m=http://a,");
    }

    @Test
    void backsOffWhileServiceIsNotAvailable() throws IOException {
        failures = 10;
        join("a", "m=http://a");

        assertThat(pausesSeconds).containsExactly(2L, 4L, 8L, 16L, 32L, 64L, 128L, 256L, 256L, 256L);
    }
}
