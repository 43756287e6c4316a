/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.embed;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.text.FailureText;
import dev.quorate.files.DurableFiles;
import dev.quorate.logging.Logs;
import dev.quorate.member.app.Member;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.spi.BuildVersion;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Gatherers;
import java.util.zip.CRC32C;
import org.slf4j.Logger;

/**
 * Lets the TTLs of a {@code file:} store run on while it is closed. That is right only for a sole member without a
 * client port, where no holder of a lease outlives the store.
 *
 * <p>A clean close writes the file {@code member/closed}, and the next opening consumes it. It has big-endian 64-bit
 * numbers: a CRC-32C of the rest, the Unix time in milliseconds, the Raft term, and the ID and the remaining
 * milliseconds of each lease. The term shows whether another program has run the member since, and renewed leases.
 */
record ClosedLeases(Member member, Clock clock) {
    private static final Logger LOG = Logs.of(ClosedLeases.class);
    private static final int REVOCATIONS_MAX = 500;

    /** Called before a clean close. */
    void save() {
        Map<Long, Long> left = member.remainingLeaseNanos();
        long now = clock.wallMillis();
        if (left.isEmpty() || !isAlone()) {
            return;
        }
        ByteBuffer record = ByteBuffer.allocate(Long.BYTES * (3 + 2 * left.size()));
        // A clock that is behind the release has not been set. A date in the future lets no time pass.
        record.putLong(0).putLong(now < builtMillis() ? Long.MAX_VALUE : now).putLong(member.soleTerm());
        left.forEach((id, nanos) -> record.putLong(id).putLong(Math.ceilDiv(nanos, 1_000_000)));
        try {
            DurableFiles.write(file(), record.putLong(0, checksum(record)).array());
        } catch (IOException e) {
            warn(e);
        }
    }

    /** Called when the member is ready. Returns when the leases that have expired meanwhile are revoked. */
    void resume() {
        try {
            if (Files.exists(file())) {
                ByteBuffer record = ByteBuffer.wrap(Files.readAllBytes(file()));
                Files.delete(file());
                if (record.remaining() < 3 * Long.BYTES || record.getLong() != checksum(record)) {
                    throw new IOException(file() + " is damaged");
                }
                long passed = Math.max(0, clock.wallMillis() - record.getLong());
                if (record.getLong() + 1 == member.soleTerm() && isAlone()) {
                    revoke(shorten(record, passed));
                }
            }
        } catch (IOException | CompletionException e) {
            warn(EtcdException.causeOf(e));
        }
    }

    /** Returns the leases that have no time left. */
    private List<Long> shorten(ByteBuffer record, long passedMillis) {
        List<Long> expired = new ArrayList<>();
        while (record.hasRemaining()) {
            long id = record.getLong();
            long left = Math.max(0, record.getLong() - passedMillis);
            member.shortenLease(id, TimeUnit.MILLISECONDS.toNanos(left));
            if (left == 0) {
                expired.add(id);
            }
        }
        return expired;
    }

    private void revoke(List<Long> ids) {
        ids.stream()
                .gather(Gatherers.windowFixed(REVOCATIONS_MAX))
                .forEach(batch -> batch.stream().map(this::revoke).toList().forEach(CompletableFuture::join));
    }

    private CompletableFuture<?> revoke(long id) {
        return member.services()
                .leases()
                .revoke(id)
                .exceptionallyCompose(failure -> EtcdException.causeOf(failure) instanceof EtcdException known
                                && known.is(EtcdError.LEASE_NOT_FOUND)
                        ? CompletableFuture.completedFuture(null)
                        : CompletableFuture.failedFuture(failure));
    }

    private boolean isAlone() {
        MemberConfig config = member.settings().config();
        return config.get(Flags.LISTEN_CLIENT_URLS).isEmpty()
                && config.get(Flags.LISTEN_CLIENT_HTTP_URLS).isEmpty()
                && member.soleTerm() != 0;
    }

    private Path file() {
        return DataDir.member(member.settings().config().get(Flags.DATA_DIR)).resolve("closed");
    }

    private static long checksum(ByteBuffer record) {
        CRC32C sum = new CRC32C();
        sum.update(record.slice(Long.BYTES, record.capacity() - Long.BYTES));
        return sum.getValue();
    }

    /** Returns the time of this release's commit. A build outside Git is not older than the first release. */
    private static long builtMillis() {
        Matcher time = Pattern.compile("\\+(\\d{14})").matcher(BuildVersion.TEXT);
        return LocalDateTime.parse(
                        time.find() ? time.group(1) : "20260101000000",
                        DateTimeFormatter.ofPattern("uuuuMMddHHmmss", Locale.ROOT))
                .toInstant(ZoneOffset.UTC)
                .toEpochMilli();
    }

    private static void warn(Throwable cause) {
        LOG.atWarn()
                .addKeyValue("error", FailureText.of(cause))
                .log(
                        "cannot count the time in which the store is closed, so keys can outlast their TTL, as after a crash");
    }
}
