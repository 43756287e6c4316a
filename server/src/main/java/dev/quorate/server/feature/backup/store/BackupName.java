/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup.store;

import dev.quorate.server.timeline.TimelineId;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Names such as {@code backup-2026-05-01T06-00-00Z.db}. Scripts of users match and sort them. */
@API(status = API.Status.INTERNAL)
public final class BackupName {
    private static final DateTimeFormatter FORMAT = DateTimeFormatter.ofPattern(
                    "'backup-'yyyy-MM-dd'T'HH-mm-ss'Z.db'", Locale.ROOT)
            .withZone(ZoneOffset.UTC);

    private static final String TIMELINE = ".timeline-";
    private static final String MARKER = ".outvoted-";
    private static final Pattern IN_BUCKET = Pattern.compile("-[0-9a-f]{16}\\.db\\.gz(\\.age)?$");

    /** Difference between the clocks of two members that does not count as a wrong clock. */
    private static final long SKEW_MILLIS_MAX = 60_000;

    private BackupName() {}

    public static String of(long millis) {
        return FORMAT.format(Instant.ofEpochMilli(millis));
    }

    /** Returns the name of a time, and then those of the following seconds. */
    public static Iterator<String> from(long millis) {
        return Stream.iterate(millis, time -> time + 1000).map(BackupName::of).iterator();
    }

    public static String recordOf(String backup) {
        return "." + backup + ".record";
    }

    /** Returns the name of the record that a timeline writes before its first segment. */
    public static String recordOf(TimelineId timeline) {
        return TIMELINE + HexFormat.of().toHexDigits(timeline.value());
    }

    /** Returns the name of the empty object which says that an outvoted member has written a backup. */
    public static String markerOf(String backup) {
        return MARKER + backup;
    }

    /**
     * Returns the name of the empty object which says that a member of a timeline was outvoted.
     *
     * @param member 0 for the text with which these names of all members begin
     */
    public static String markerOf(TimelineId timeline, long member) {
        HexFormat hex = HexFormat.of();
        return MARKER + hex.toHexDigits(timeline.value()) + "-" + (member == 0 ? "" : hex.toHexDigits(member));
    }

    public static boolean isMarker(String name) {
        return name.startsWith(MARKER);
    }

    /** Returns the timeline whose record has a name; null for other names. */
    public static @Nullable TimelineId timelineOf(String name) {
        return name.startsWith(TIMELINE) && name.length() == TIMELINE.length() + 16
                ? TimelineId.parse(name.substring(TIMELINE.length()))
                : null;
    }

    /** Returns the name of the backup that a record describes. Other names stay. */
    public static String withoutRecord(String name) {
        return name.replaceFirst("^\\.(.*)\\.record$", "$1");
    }

    /** Returns whether a name is that of a backup in a directory. */
    public static boolean isPlain(String name) {
        return name.endsWith(".db") && millisOf(name) >= 0;
    }

    /** Returns the time in the name of a backup; -1 for other names. */
    public static long millisOf(String name) {
        try {
            return LocalDateTime.parse(IN_BUCKET.matcher(name).replaceFirst(".db"), FORMAT)
                    .toInstant(ZoneOffset.UTC)
                    .toEpochMilli();
        } catch (DateTimeParseException | ArithmeticException e) {
            return -1;
        }
    }

    /** Returns whether a time is so far ahead that one of the two clocks is wrong. */
    public static boolean isFuture(long millis, long nowMillis) {
        return millis > nowMillis + SKEW_MILLIS_MAX;
    }
}
