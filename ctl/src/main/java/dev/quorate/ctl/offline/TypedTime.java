/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.offline;

import dev.quorate.ctl.io.ExitException;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses the value of {@code --time}: RFC 3339, in which the date, the seconds and the zone are optional. */
final class TypedTime {
    private static final Pattern FORMAT =
            Pattern.compile("(?:(\\d{4}-\\d\\d-\\d\\d)(?:T| +))?(\\d\\d?:[\\d:.,]+) *(Z|UTC|[+-][\\d:]+)?(?: UTC)?");

    private TypedTime() {}

    /** Throws {@link ExitException} unless the text names exactly one moment, and that is not in the future. */
    static OffsetDateTime parse(String text, ZoneId local, Instant now) {
        Matcher parts = FORMAT.matcher(text.strip().toUpperCase(Locale.ROOT));
        String form = "--time must be like \"2026-05-01 14:05\", 2026-05-01T14:05:30+02:00, or 14:05 for today";
        if (!parts.matches()) {
            throw ExitException.badArguments(form);
        }
        try {
            ZoneId zone = parts.group(3) == null ? local : ZoneId.of(parts.group(3));
            LocalDateTime time = LocalDateTime.of(
                    parts.group(1) == null ? LocalDate.ofInstant(now, zone) : LocalDate.parse(parts.group(1)),
                    LocalTime.parse(parts.group(2).replace(',', '.').replaceFirst("^\\d:", "0$0")));
            if (zone.getRules().getValidOffsets(time).size() != 1) {
                throw ExitException.badArguments(
                        "the clocks of " + zone + " skip or repeat " + time + ": add Z or an offset to --time");
            }
            OffsetDateTime moment = time.atZone(zone).toOffsetDateTime();
            if (moment.toInstant().isAfter(now)) {
                throw ExitException.badArguments("--time is read as " + moment
                        + ", which is in the future; correct its date or zone, or omit it for the latest state");
            }
            return moment;
        } catch (DateTimeException e) {
            throw ExitException.badArguments(form + ": " + e.getMessage());
        }
    }
}
