/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.alarm;

import dev.quorate.api.model.AlarmMember;
import dev.quorate.api.model.AlarmType;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Active alarms. The apply thread replaces the list on each change, so any thread can read it without a lock.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdserver/api/v3alarm/alarms.go}.
 */
@API(status = API.Status.INTERNAL)
public final class AlarmStore {
    private static final Comparator<AlarmMember> ORDER =
            Comparator.comparing(AlarmMember::alarm).thenComparing(AlarmMember::memberId, Long::compareUnsigned);

    private volatile List<AlarmMember> alarms;
    private volatile Consumer<AlarmMember> observer = alarm -> {};

    public AlarmStore(List<AlarmMember> stored) {
        alarms = sorted(stored);
    }

    /** Replaces all alarms by those in storage. */
    public void reload(List<AlarmMember> stored) {
        alarms = sorted(stored);
        alarms.forEach(observer);
    }

    /** Sets a callback for each alarm that is active now or is activated later; called by the apply thread. */
    public void observe(Consumer<AlarmMember> callback) {
        observer = callback;
        alarms.forEach(callback);
    }

    private static List<AlarmMember> sorted(List<AlarmMember> stored) {
        return stored.stream().sorted(ORDER).toList();
    }

    /** Returns the active alarms of a type; all active alarms for {@code NONE}. */
    public List<AlarmMember> get(AlarmType type) {
        return alarms.stream()
                .filter(alarm -> type == AlarmType.NONE || alarm.alarm() == type)
                .toList();
    }

    public boolean isActive(AlarmMember alarm) {
        return alarms.contains(alarm);
    }

    public boolean isActive(AlarmType type) {
        for (AlarmMember alarm : alarms) {
            if (alarm.alarm() == type) {
                return true;
            }
        }
        return false;
    }

    /** Activates an alarm. Returns it even if it was already active. */
    public AlarmMember activate(long memberId, AlarmType type) {
        AlarmMember alarm = new AlarmMember(memberId, type);
        if (!alarms.contains(alarm)) {
            List<AlarmMember> next = new ArrayList<>(alarms);
            next.add(alarm);
            next.sort(ORDER);
            alarms = List.copyOf(next);
            observer.accept(alarm);
        }
        return alarm;
    }

    /** Deactivates an alarm. Returns null if it was not active. */
    public @Nullable AlarmMember deactivate(long memberId, AlarmType type) {
        AlarmMember alarm = new AlarmMember(memberId, type);
        if (!alarms.contains(alarm)) {
            return null;
        }
        alarms = alarms.stream().filter(other -> !other.equals(alarm)).toList();
        return alarm;
    }
}
