/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.model.KeyValue;
import java.util.Collection;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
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

    /** The rule of the queue: returns whether a participant holds while these keys precede it. */
    boolean isGranted(Collection<KeyValue> ahead) {
        return ahead.size() < limit && ahead.stream().allMatch(this::isRoleOf);
    }

    boolean isRoleOf(KeyValue key) {
        return equals(of(key.key()));
    }

    public boolean isPermit() {
        return suffix.startsWith(PERMIT);
    }

    /**
     * Fails for a permit behind one with another limit, since neither limit could be kept. The oldest permit decides,
     * because a later one with another limit is about to fail itself.
     *
     * @param ahead the nearest first
     */
    void requireOneLimit(List<KeyValue> ahead) {
        Role oldest = !isPermit()
                ? this
                : ahead.reversed().stream()
                        .map(key -> of(key.key()))
                        .filter(Role::isPermit)
                        .findFirst()
                        .orElse(this);
        if (oldest.limit != limit) {
            throw new EtcdException(
                    StatusCode.FAILED_PRECONDITION,
                    "the semaphore is in use with a limit of " + oldest.limit + " instead of " + limit
                            + "; use one limit in all clients, and change it only while no permit is held");
        }
    }

    /**
     * Returns whether the callers of one client share their keys. Readers do not, because all that wait for a writer
     * must hold together. Nor does a permit that must not wait, because a shared key may just have been granted.
     */
    public boolean sharesClaims(boolean waits) {
        return equals(LOCK) || (waits && isPermit());
    }
}
