/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.message;

import dev.quorate.api.model.AlarmAction;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.DowngradeAction;
import dev.quorate.api.model.PermissionType;
import dev.quorate.api.model.SortOrder;
import dev.quorate.api.model.SortTarget;
import org.apiguardian.api.API;

/**
 * Maps the numbers of protobuf enums to constants.
 *
 * <p>The number of a constant is its ordinal. The last constant, {@code UNRECOGNIZED}, stands for all unknown numbers;
 * encoders write its ordinal, which is the first unassigned number. Stateless.
 */
@API(status = API.Status.INTERNAL)
public final class Numbers {
    private static final AlarmType[] ALARM_TYPES = AlarmType.values();
    private static final AlarmAction[] ALARM_ACTIONS = AlarmAction.values();
    private static final DowngradeAction[] DOWNGRADE_ACTIONS = DowngradeAction.values();
    private static final PermissionType[] PERMISSION_TYPES = PermissionType.values();
    private static final SortOrder[] SORT_ORDERS = SortOrder.values();
    private static final SortTarget[] SORT_TARGETS = SortTarget.values();
    private static final CompareResult[] COMPARE_RESULTS = CompareResult.values();
    private static final CompareTarget[] COMPARE_TARGETS = CompareTarget.values();

    private Numbers() {}

    /**
     * Returns the constant for a number.
     *
     * @param number number on the wire
     * @return the constant; {@code UNRECOGNIZED} for an unknown number
     */
    public static PermissionType permissionType(long number) {
        return of(PERMISSION_TYPES, number);
    }

    /**
     * Returns the constant for a number.
     *
     * @param number number on the wire
     * @return the constant; {@code UNRECOGNIZED} for an unknown number
     */
    public static AlarmType alarmType(long number) {
        return of(ALARM_TYPES, number);
    }

    /**
     * Returns the constant for a number.
     *
     * @param number number on the wire
     * @return the constant; {@code UNRECOGNIZED} for an unknown number
     */
    public static AlarmAction alarmAction(long number) {
        return of(ALARM_ACTIONS, number);
    }

    /**
     * Returns the constant for a number.
     *
     * @param number number on the wire
     * @return the constant; {@code UNRECOGNIZED} for an unknown number
     */
    public static SortOrder sortOrder(long number) {
        return of(SORT_ORDERS, number);
    }

    /**
     * Returns the constant for a number.
     *
     * @param number number on the wire
     * @return the constant; {@code UNRECOGNIZED} for an unknown number
     */
    public static SortTarget sortTarget(long number) {
        return of(SORT_TARGETS, number);
    }

    /**
     * Returns the constant for a number.
     *
     * @param number number on the wire
     * @return the constant; {@code UNRECOGNIZED} for an unknown number
     */
    public static CompareResult compareResult(long number) {
        return of(COMPARE_RESULTS, number);
    }

    /**
     * Returns the constant for a number.
     *
     * @param number number on the wire
     * @return the constant; {@code UNRECOGNIZED} for an unknown number
     */
    public static CompareTarget compareTarget(long number) {
        return of(COMPARE_TARGETS, number);
    }

    /**
     * Returns the constant for a number.
     *
     * @param number number on the wire
     * @return the constant; {@code UNRECOGNIZED} for an unknown number
     */
    public static DowngradeAction downgradeAction(long number) {
        return of(DOWNGRADE_ACTIONS, number);
    }

    private static <E> E of(E[] constants, long number) {
        int value = (int) number; // enums have 32 bits on the wire
        int last = constants.length - 1;
        return constants[value < 0 || value > last ? last : value];
    }
}
