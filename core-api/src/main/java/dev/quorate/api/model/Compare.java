/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import dev.quorate.api.bytes.Bytes;
import org.apiguardian.api.API;

/**
 * Condition of a transaction. It holds if all keys in the range satisfy it.
 *
 * <p>For a missing key the numbers compare as 0; a comparison of its value is false.
 *
 * @param target property that is compared
 * @param result required result of the comparison
 * @param range keys to check
 * @param number operand for numeric targets; 0 for {@link CompareTarget#VALUE}
 * @param value operand for {@link CompareTarget#VALUE}; otherwise empty, except in the guard of a hold
 */
@API(status = API.Status.STABLE)
public record Compare(CompareTarget target, CompareResult result, KeyRange range, long number, Bytes value) {

    /**
     * Returns a condition on a numeric property of one key.
     *
     * @param target any target other than {@link CompareTarget#VALUE}
     * @param result required result
     * @param number operand
     */
    public static Compare number(Bytes key, CompareTarget target, CompareResult result, long number) {
        return new Compare(target, result, KeyRange.single(key), number, Bytes.EMPTY);
    }

    /**
     * Returns a condition on the value of one key.
     *
     * @param result required result
     * @param value operand
     */
    public static Compare value(Bytes key, CompareResult result, Bytes value) {
        return new Compare(CompareTarget.VALUE, result, KeyRange.single(key), 0, value);
    }
}
