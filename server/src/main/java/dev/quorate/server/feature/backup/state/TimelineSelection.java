/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup.state;

import dev.quorate.server.config.InvalidSettingException;
import dev.quorate.server.timeline.TimelineId;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * The value of {@code initial-snapshot}: a location, and optionally {@code #timelines=ID,-ID,…}. An ID with a minus
 * sign is passed over. An ID without one may be restored although it has other peer addresses or another token.
 *
 * <p>Choosing a timeline hides no other, and an exclusion names only timelines that exist already. So a setting that is
 * left in place never hides a later timeline. Immutable.
 */
@API(status = API.Status.INTERNAL)
public record TimelineSelection(String location, @Nullable TimelineId chosen, Set<TimelineId> excluded) {
    public static final TimelineSelection NONE = new TimelineSelection("", null, Set.of());

    /** Also takes an escaped "#". As a part of the location, the suffix would make that look empty. */
    private static final Pattern SUFFIX = Pattern.compile("(?is)(.*?)\\\\?(?:#|%23)\\s*timelines?\\s*(?:=|%3D)(.*)");

    /** Throws {@link InvalidSettingException} if the timelines are malformed. */
    public static TimelineSelection parse(String setting) {
        Matcher suffix = SUFFIX.matcher(setting);
        if (!suffix.matches()) {
            return new TimelineSelection(setting, null, Set.of());
        }
        TimelineSelection selection = new TimelineSelection(suffix.group(1), null, Set.of());
        for (String item : suffix.group(2).split(",", -1)) {
            boolean excludes = item.strip().startsWith("-");
            TimelineId id = TimelineId.parse(item.strip().substring(excludes ? 1 : 0));
            if (id == null
                    || selection.location.isEmpty()
                    || id.equals(selection.chosen)
                    || (!excludes && (selection.chosen != null || selection.excluded.contains(id)))) {
                throw new InvalidSettingException(
                        "--initial-snapshot must have the form LOCATION#timelines=ID,-ID,-ID, without quotes:"
                                + " at most one timeline to restore, and others to pass over, as \"quoratectl backup list\" prints them");
            }
            selection = excludes ? selection.without(id) : selection.choosing(id);
        }
        return selection;
    }

    TimelineSelection choosing(@Nullable TimelineId id) {
        return new TimelineSelection(location, id, excluded);
    }

    TimelineSelection without(TimelineId id) {
        Set<TimelineId> more = new LinkedHashSet<>(excluded);
        more.add(id);
        return new TimelineSelection(location, chosen, more);
    }

    /** The file that the setting names is never hidden. */
    public boolean hides(KnownSnapshot file) {
        return file.origin() != null && file.kind() != KnownSnapshot.Kind.NAMED && excluded.contains(file.timelineId());
    }

    /** Returns the whole flag, quoted for a shell. */
    String asFlag() {
        String ids = Stream.concat(
                        Stream.ofNullable(chosen).map(TimelineId::toString),
                        excluded.stream().map(id -> "-" + id))
                .collect(Collectors.joining(","));
        return "--initial-snapshot='" + location.replace("'", "'\\''") + (ids.isEmpty() ? "" : "#timelines=" + ids)
                + "'";
    }
}
