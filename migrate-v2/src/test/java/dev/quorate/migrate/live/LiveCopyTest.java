/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate.live;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.migrate.TtlMode;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Copies a server whose changes are controlled by the test. */
final class LiveCopyTest {
    private FakeV2Server server;
    private final MapTarget target = new MapTarget();

    /** Keeps the copy in a map. */
    private static final class MapTarget implements LiveTarget {
        private final Map<String, String> keys = new TreeMap<>();
        private long position = -1;

        @Override
        public long position() {
            return position;
        }

        @Override
        public void forEachKey(Consumer<Bytes> consumer) {
            List.copyOf(keys.keySet()).forEach(key -> consumer.accept(Bytes.utf8(key)));
        }

        @Override
        public void put(List<Put> puts, long newPosition) {
            for (Put put : puts) {
                String ttl = put.ttlSeconds() == 0 ? "" : " for " + put.ttlSeconds() + " s";
                keys.put(put.key().toUtf8(), put.value().toUtf8() + ttl);
            }
            position = newPosition;
        }

        @Override
        public void delete(List<KeyRange> ranges, long newPosition) {
            keys.keySet().removeIf(key -> ranges.stream().anyMatch(range -> range.contains(Bytes.utf8(key))));
            position = newPosition;
        }
    }

    @BeforeEach
    void start() throws Exception {
        server = new FakeV2Server();
    }

    @AfterEach
    void stop() {
        server.close();
    }

    /** Runs steps, one after each time the copy has caught up with the server, then stops the copy. */
    private void copy(String prefix, TtlMode ttl, Runnable... steps) throws Exception {
        LiveCopy copy = new LiveCopy(List.of(server.address()), target, Bytes.utf8(prefix), ttl);
        List<Runnable> rest = new ArrayList<>(List.of(steps));
        copy.run(position -> {
            if (rest.isEmpty()) {
                copy.stop();
            } else {
                rest.remove(0).run();
            }
        });
    }

    @Test
    void followsChanges() throws Exception {
        server.set("/a", "1", "");
        server.set("/dir/b", "2", "");
        copy(
                "/",
                TtlMode.KEEP,
                () -> server.set("/a", "3", ""),
                () -> server.deleteDirectory("/dir"),
                () -> server.set("/c", "4", ""));
        assertThat(target.keys).isEqualTo(Map.of("/a", "3", "/c", "4"));
        assertThat(target.position).isEqualTo(15);
    }

    @Test
    void listsAgainAfterLostEvents() throws Exception {
        server.set("/a", "1", "");
        server.set("/gone/b", "2", "");
        copy(
                "/",
                TtlMode.KEEP,
                () -> server.forget(() -> {
                    server.deleteDirectory("/gone");
                    server.set("/a", "2", "");
                }));
        assertThat(target.keys).isEqualTo(Map.of("/a", "2"));
    }

    @Test
    void continuesAnInterruptedCopy() throws Exception {
        server.set("/a", "1", "");
        server.set("/dir/b", "1", "");
        copy("/", TtlMode.KEEP);
        server.deleteDirectory("/dir");
        server.set("/c", "1", "");
        server.forget(() -> {});
        target.keys.put("/a", "copied before");
        copy("/", TtlMode.KEEP);
        assertThat(target.keys).isEqualTo(Map.of("/a", "copied before", "/c", "1"));
    }

    @Test
    void restoresAKeyThatIsOlderThanThePosition() throws Exception {
        server.set("/a", "1", "");
        server.set("/b", "2", "");
        copy("/", TtlMode.KEEP);
        target.keys.remove("/a");
        copy("/", TtlMode.KEEP);
        assertThat(target.keys).isEqualTo(Map.of("/a", "1", "/b", "2"));
    }

    @Test
    void failsIfTheTargetHasLostAKey() {
        server.set("/a", "1", "");
        assertThatThrownBy(() -> copy("/", TtlMode.KEEP, () -> {
                    target.keys.clear();
                    server.set("/b", "2", "");
                }))
                .hasMessageContaining("the key /a is missing in the new cluster");
    }

    @Test
    void givesALeaseToAKeyThatIsDue() throws Exception {
        server.set("/a", "1", ",\"expiration\":\"2020-01-01T00:00:00Z\"");
        copy("/", TtlMode.LEASE);
        assertThat(target.keys).isEqualTo(Map.of("/a", "1 for 1 s"));
    }

    @Test
    void refusesKeysThatTheListingCannotDistinguish() {
        server.set("/\\ufffd", "1", "");
        server.set("/\\uFFFD", "2", "");
        assertThatThrownBy(() -> copy("/", TtlMode.KEEP)).hasMessageContaining("twice");
        assertThat(target.position).isEqualTo(-1);
    }

    @Test
    void grantsLeasesAtTheEnd() throws Exception {
        server.set("/a", "1", ",\"expiration\":\"2030-01-01T00:00:00Z\",\"ttl\":70");
        server.set("/b", "1", "");
        copy("/", TtlMode.LEASE);
        assertThat(target.keys).isEqualTo(Map.of("/a", "1 for 70 s", "/b", "1"));
    }

    @Test
    void selectsVisibleKeysByPrefix() throws Exception {
        server.set("/app/a", "1", "");
        server.set("/other", "1", "");
        copy("/app/", TtlMode.KEEP, () -> server.set("/app/_h", "1", ""), () -> server.deleteDirectory("/app"));
        assertThat(target.keys).isEmpty();
    }

    @Test
    void refusesATargetWithOtherKeys() {
        target.keys.put("/mine", "1");
        assertThatThrownBy(() -> copy("/", TtlMode.KEEP)).hasMessageContaining("has the key /mine already");
    }

    @Test
    void reportsAServerWithoutTheV2Api() {
        URI missing = server.address().resolve("/");
        server.close();
        LiveCopy copy = new LiveCopy(List.of(missing), target, Bytes.utf8("/"), TtlMode.KEEP);
        assertThatThrownBy(() -> copy.run(position -> {})).hasMessageContaining("cannot read from 127.0.0.1:");
    }
}
