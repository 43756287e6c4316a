/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.embed;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Quorate;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.platform.Clock;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Time passes by changing the date in the record of the close. */
@Tag("slow")
@Timeout(120)
class ClosedLeasesTest {
    private static final long DAY = Duration.ofDays(1).toSeconds();

    @TempDir
    Path data;

    private Quorate open() {
        return Quorate.open("file:" + data);
    }

    private Path record() {
        return data.resolve("member/closed");
    }

    @BeforeEach
    void fill() {
        try (Quorate store = open()) {
            store.put("code", "1", Duration.ofHours(1));
            store.services().leases().grant(new LeaseGrantRequest(DAY, 7)).join();
        }
    }

    private void stayClosed(Duration time) throws IOException {
        ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(record()));
        bytes.putLong(8, bytes.getLong(8) - time.toMillis());
        CRC32C sum = new CRC32C();
        sum.update(bytes.array(), 8, bytes.capacity() - 8);
        Files.write(record(), bytes.putLong(0, sum.getValue()).array());
    }

    private static long hoursLeft(Quorate store) {
        return Math.round(store.services().leases().timeToLive(7, false).join().ttlSeconds() / 3600.0);
    }

    @Test
    void addsUpTheTimesOfSeveralCloses() throws IOException {
        stayClosed(Duration.ofMinutes(40));
        try (Quorate store = open()) {
            assertThat(store.get("code")).isPresent();
            assertThat(record()).doesNotExist();
        }
        stayClosed(Duration.ofMinutes(40));
        try (Quorate store = open()) {
            assertThat(store.get("code")).isEmpty();
            assertThat(hoursLeft(store)).isEqualTo(23);
            assertThat(store.services().leases().keepAlive(7).join().ttlSeconds())
                    .isEqualTo(DAY);
        }
    }

    @Test
    void countsNoNegativeTime() throws IOException {
        stayClosed(Duration.ofHours(-5));
        try (Quorate store = open()) {
            assertThat(hoursLeft(store)).isEqualTo(24);
        }
    }

    @Test
    void ignoresTheRecordIfAnotherProgramHasRunTheMember() throws IOException {
        stayClosed(Duration.ofHours(5));
        EmbeddedMember.on(data).start().close();
        assertKeepsTheKey();
    }

    @Test
    void ignoresADamagedRecord() throws IOException {
        byte[] bytes = Files.readAllBytes(record());
        ByteBuffer.wrap(bytes).putLong(8, 0);
        Files.write(record(), bytes);
        assertKeepsTheKey();
    }

    @Test
    void countsNoTimeSinceACloseByAClockThatIsNotSet() throws IOException {
        Files.delete(record());
        try (EmbeddedMember member = EmbeddedMember.on(data).start()) {
            Clock unset = new Clock() {
                @Override
                public long monotonicNanos() {
                    return System.nanoTime();
                }

                @Override
                public long wallMillis() {
                    return 60_000;
                }
            };
            new ClosedLeases(member.running().member(), unset).save();
        }
        assertKeepsTheKey();
    }

    private void assertKeepsTheKey() {
        try (Quorate store = open()) {
            assertThat(store.get("code")).isPresent();
        }
    }
}
