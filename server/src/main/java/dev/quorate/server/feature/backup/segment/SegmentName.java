/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup.segment;

import dev.quorate.server.timeline.TimelineId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * The name of a segment: {@code archive/TIMELINE-LAST-FIRST-TERM-REVISION-MILLIS.log}. It takes the place of a record,
 * since a day has thousands of segments. The last index comes first, so that a listing can begin after any entry.
 *
 * @param text with the suffixes that the location has added
 * @param term of the last entry
 * @param revision of the segment's last mark
 * @param millis of the segment's last mark
 */
@API(status = API.Status.INTERNAL)
public record SegmentName(
        String text, TimelineId timeline, long last, long first, long term, long revision, long millis) {
    public static final String FOLDER = "archive/";

    private static final Pattern FORMAT = Pattern.compile(
            FOLDER + "([0-9a-f]{16})-(\\d{18})-(\\d{1,18})-(\\d{1,18})-(\\d{1,19})-(\\d{1,18})\\.log(\\.gz)?(\\.age)?");

    /** Returns the text with which the names of a timeline begin. */
    public static String prefix(TimelineId timeline) {
        return String.format(Locale.ROOT, "%s%016x-", FOLDER, timeline.value());
    }

    /** Returns a text that is less than the names of the segments that end at an index or later. */
    public static String before(TimelineId timeline, long last) {
        return String.format(Locale.ROOT, "%s%018d", prefix(timeline), last);
    }

    static String of(TimelineId timeline, long first, LogLink last, LogMark mark) {
        return before(timeline, last.index()) + "-" + first + "-" + last.term() + "-" + mark.revision() + "-"
                + Math.max(0, mark.millis()) + ".log";
    }

    /** Returns null for any other name. */
    public static @Nullable SegmentName parse(String text) {
        Matcher parts = FORMAT.matcher(text);
        TimelineId timeline = parts.matches() ? TimelineId.parse(parts.group(1)) : null;
        return timeline != null
                ? new SegmentName(
                        text,
                        timeline,
                        Long.parseLong(parts.group(2)),
                        Long.parseLong(parts.group(3)),
                        Long.parseLong(parts.group(4)),
                        Long.parseUnsignedLong(parts.group(5)),
                        Long.parseLong(parts.group(6)))
                : null;
    }

    /** Returns the last state of a chain that continues a backup. */
    public static LogMark reach(LogMark backup, List<SegmentName> chain) {
        LogMark end = backup;
        for (SegmentName name : chain) {
            end = new LogMark(name.last, Math.max(end.revision(), name.revision), Math.max(end.millis(), name.millis));
        }
        return end;
    }

    /**
     * Returns segments that have each entry after an index, up to the first gap. Segments may overlap, because two
     * leaders may have archived the same committed entries.
     *
     * @param log segments of one timeline
     */
    public static List<SegmentName> chain(List<SegmentName> log, long index) {
        List<SegmentName> chain = new ArrayList<>();
        long end = index;
        for (SegmentName next : log.stream()
                .sorted(Comparator.comparingLong(SegmentName::first).thenComparingLong(name -> -name.last))
                .toList()) {
            if (next.first <= end + 1 && next.last > end) {
                chain.add(next);
                end = next.last;
            }
        }
        return chain;
    }
}
