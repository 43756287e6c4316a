/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.KeyValue;
import java.util.ArrayList;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Required state of a file before a change. Immutable.
 *
 * @param value required value; empty for any
 * @param index required modified index; 0 for any
 */
@API(status = API.Status.INTERNAL)
public record Condition(Bytes value, long index) {
    /** A condition that every file fulfills. */
    public static final Condition NONE = new Condition(Bytes.EMPTY, 0);

    /** Returns the comparisons, including that the file exists. */
    List<Compare> compares(Bytes file) {
        List<Compare> compares = new ArrayList<>();
        compares.add(Txns.exists(file));
        if (!value.isEmpty()) {
            compares.add(Compare.value(file, CompareResult.EQUAL, value));
        }
        if (index != 0) {
            compares.add(Compare.number(file, CompareTarget.MOD, CompareResult.EQUAL, index));
        }
        return compares;
    }

    /** Fails if a file does not fulfill the condition, with etcd's description of the difference. */
    void check(KeyValue file, long revision) {
        boolean sameValue = value.isEmpty() || value.equals(file.value());
        boolean sameIndex = index == 0 || index == file.modRevision();
        if (sameValue && sameIndex) {
            return;
        }
        String values = "[" + value.toUtf8() + " != " + file.value().toUtf8() + "]";
        String indexes = "[" + Long.toUnsignedString(index) + " != " + file.modRevision() + "]";
        String reason = sameValue ? indexes : sameIndex ? values : values + " " + indexes;
        throw new KeyException(KeyError.COMPARE_FAILED, reason, revision);
    }
}
