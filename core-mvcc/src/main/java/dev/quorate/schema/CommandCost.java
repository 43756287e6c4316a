/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.schema;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoReader;
import org.apiguardian.api.API;

/** Estimates the duration of a command from its encoded entry, without decoding the whole command. */
@API(status = API.Status.INTERNAL)
public final class CommandCost {
    private static final int RANGE_END = 2; // field number of range_end in RangeRequest and DeleteRangeRequest
    private static final int COMPARE_RANGE_END = 64;

    private CommandCost() {}

    /**
     * Returns whether the duration of a command is bounded by the length of its entry. This is not the case for
     * commands that may read or delete any number of keys: ranges, lease revocations and compactions.
     *
     * @param data the data of an entry; empty for the first entry of a term
     * @return false if the command may take long, or if the entry contains no command
     */
    public static boolean isShort(Bytes data) {
        try {
            return isShort(new ProtoReader(data));
        } catch (MalformedProtoException e) {
            return false;
        }
    }

    private static boolean isShort(ProtoReader reader) {
        while (reader.next()) {
            switch (CommandKind.ofField(reader.field())) {
                case RANGE, DELETE_RANGE -> {
                    if (holds(reader.message(), RANGE_END)) {
                        return false;
                    }
                }
                case TXN -> {
                    if (!isShortTxn(reader.message())) {
                        return false;
                    }
                }
                case COMPACTION, LEASE_REVOKE -> {
                    return false;
                }
                default -> reader.skip();
            }
        }
        return true;
    }

    private static boolean isShortTxn(ProtoReader txn) {
        while (txn.next()) {
            switch (txn.field()) {
                case 1 -> {
                    if (holds(txn.message(), COMPARE_RANGE_END)) {
                        return false;
                    }
                }
                case 2, 3 -> {
                    if (!isShortOperation(txn.message())) {
                        return false;
                    }
                }
                default -> txn.skip();
            }
        }
        return true;
    }

    private static boolean isShortOperation(ProtoReader operation) {
        while (operation.next()) {
            switch (operation.field()) {
                case 1, 3 -> { // range, delete range
                    if (holds(operation.message(), RANGE_END)) {
                        return false;
                    }
                }
                case 4 -> { // nested transaction
                    return false;
                }
                default -> operation.skip();
            }
        }
        return true;
    }

    private static boolean holds(ProtoReader message, int field) {
        while (message.next()) {
            if (message.field() == field) {
                return true;
            }
            message.skip();
        }
        return false;
    }
}
