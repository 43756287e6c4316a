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

/**
 * Maps the numbers of protobuf enums to constants.
 *
 * <p>The number of a constant is its ordinal. The last constant, {@code UNRECOGNIZED}, stands for all unknown numbers;
 * encoders write its ordinal, which is the first unassigned number. Immutable.
 */
final class Numbers<E> {
    static final Numbers<AlarmType> ALARM_TYPE = new Numbers<>(AlarmType.values());
    static final Numbers<AlarmAction> ALARM_ACTION = new Numbers<>(AlarmAction.values());
    static final Numbers<DowngradeAction> DOWNGRADE_ACTION = new Numbers<>(DowngradeAction.values());
    static final Numbers<PermissionType> PERMISSION_TYPE = new Numbers<>(PermissionType.values());
    static final Numbers<SortOrder> SORT_ORDER = new Numbers<>(SortOrder.values());
    static final Numbers<SortTarget> SORT_TARGET = new Numbers<>(SortTarget.values());
    static final Numbers<CompareResult> COMPARE_RESULT = new Numbers<>(CompareResult.values());
    static final Numbers<CompareTarget> COMPARE_TARGET = new Numbers<>(CompareTarget.values());

    private final E[] constants;

    private Numbers(E[] constants) {
        this.constants = constants;
    }

    /** Returns the constant for a number on the wire. */
    E of(long number) {
        int value = (int) number; // enums have 32 bits on the wire
        int last = constants.length - 1;
        return constants[value < 0 || value > last ? last : value];
    }
}
