/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.membership;

import java.util.Comparator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Version of a server or a cluster. A suffix such as {@code -rc.1} is ignored.
 *
 * @param patch patch version; 0 for a cluster
 */
@API(status = API.Status.INTERNAL)
public record ServerVersion(long major, long minor, long patch) implements Comparable<ServerVersion> {
    private static final Pattern FORM = Pattern.compile("(\\d{1,9})\\.(\\d{1,9})\\.(\\d{1,9})([-+].*)?");
    private static final Comparator<ServerVersion> ORDER = Comparator.comparingLong(ServerVersion::major)
            .thenComparingLong(ServerVersion::minor)
            .thenComparingLong(ServerVersion::patch);

    /**
     * Parses a version.
     *
     * @param text for example {@code 3.7.1}
     * @return the version, or null if the text is invalid
     */
    public static @Nullable ServerVersion parse(String text) {
        Matcher matcher = FORM.matcher(text);
        return matcher.matches()
                ? new ServerVersion(
                        Long.parseLong(matcher.group(1)),
                        Long.parseLong(matcher.group(2)),
                        Long.parseLong(matcher.group(3)))
                : null;
    }

    /**
     * Returns the cluster version if this is the version of the oldest server.
     *
     * @return this version with patch 0
     */
    public ServerVersion cluster() {
        return new ServerVersion(major, minor, 0);
    }

    /**
     * Returns the only version to which a cluster of this version can be downgraded.
     *
     * @return the previous minor version
     */
    public ServerVersion downgraded() {
        return new ServerVersion(major, minor - 1, 0);
    }

    @Override
    public int compareTo(ServerVersion other) {
        return ORDER.compare(this, other);
    }

    @Override
    public String toString() {
        return major + "." + minor + "." + patch;
    }
}
