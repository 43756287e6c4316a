/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.bytes.Bytes;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apiguardian.api.API;

/**
 * What a participant of a queue wants: a lock, a read lock or a permit. Its key ends with that.
 *
 * @param suffix of its key
 * @param limit the number of participants with this role that can hold at one time
 */
@API(status = API.Status.INTERNAL)
public record Role(String suffix, long limit) {
    public static final Role LOCK = new Role("", 1);
    public static final Role READ = new Role(".read", Long.MAX_VALUE);

    private static final String PERMIT = ".permit-";
    private static final Pattern SUFFIX = Pattern.compile("(?:\\.read|\\.permit-([1-9][0-9]{0,9}))\\z");
    private static final int SUFFIX_BYTES_MAX = 18;

    public static Role permit(long limit) {
        return new Role(PERMIT + limit, limit);
    }

    static Role of(Bytes key) {
        String end = key.slice(Math.max(0, key.length() - SUFFIX_BYTES_MAX), key.length())
                .toUtf8();
        if (end.indexOf('.') < 0) {
            return LOCK;
        }
        Matcher found = SUFFIX.matcher(end);
        return !found.find() ? LOCK : found.group(1) == null ? READ : permit(Long.parseLong(found.group(1)));
    }

    /**
     * The rule of the queue: returns how many keys hold, counted from the front. Keys hold together if they are of one
     * kind, and no more than the smallest of their limits. So all limits are kept while a semaphore's limit changes.
     */
    static <K> int countGranted(List<K> queue, Function<K, Role> roleOf) {
        long limit = Long.MAX_VALUE;
        Role first = queue.isEmpty() ? LOCK : roleOf.apply(queue.getFirst());
        for (int i = 0; i < queue.size(); i++) {
            Role role = roleOf.apply(queue.get(i));
            limit = Math.min(limit, role.limit);
            if (i >= limit || role.isPermit() != first.isPermit()) {
                return i;
            }
        }
        return queue.size();
    }

    /** Returns whether a participant holds while these precede it. */
    boolean isGranted(List<Role> ahead) {
        return countGranted(Stream.concat(ahead.stream(), Stream.of(this)).toList(), role -> role) > ahead.size();
    }

    public boolean isPermit() {
        return suffix.startsWith(PERMIT);
    }

    /**
     * Returns whether the callers of one client share their keys. Readers do not, because all that wait for a writer
     * must hold together. Nor does a permit that must not wait, because a shared key may just have been granted.
     */
    public boolean sharesClaims(boolean waits) {
        return equals(LOCK) || (waits && isPermit());
    }
}
