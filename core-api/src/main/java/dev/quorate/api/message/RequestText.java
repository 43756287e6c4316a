/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.message;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.EmptyOp;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import java.util.List;
import java.util.Locale;
import org.apiguardian.api.API;

/**
 * Describes requests on keys for the log. Contains keys, but only the sizes of values.
 *
 * <p>The text is that of etcd, which prints protobuf messages in two forms: messages without a value as {@code key:"a"
 * limit:1}, puts and comparisons with a value as {@code key:"a" value_size:3 } with a space at the end.
 *
 * <p>Not thread-safe. Source: etcd v3.7.1, {@code api/etcdserverpb/raft_internal_stringer.go}.
 */
@API(status = API.Status.INTERNAL)
public final class RequestText {
    /** Longest text. A request may have 1.5 MB of keys. */
    private static final int CHARS_MAX = 10_000;

    private static final int DELETE = 0x7F;

    private final StringBuilder text = new StringBuilder(80);
    private boolean first = true;

    private RequestText() {}

    /**
     * Describes a request.
     *
     * @return the description; cut after {@value #CHARS_MAX} characters
     */
    public static String of(RequestOp request) {
        RequestText text = new RequestText();
        text.append(request);
        return text.text.length() <= CHARS_MAX
                ? text.text.toString()
                : text.text.substring(0, CHARS_MAX) + "... (" + text.text.length() + " characters)";
    }

    /** Returns the first 200 bytes of a key or a name in quotation marks. */
    public static String quote(Bytes value) {
        RequestText text = new RequestText();
        text.bytes("", value.slice(0, Math.min(value.length(), 200)));
        return value.isEmpty() ? "\"\"" : text.text.substring(1);
    }

    private void append(RequestOp request) {
        if (text.length() > CHARS_MAX) {
            return;
        }
        first = true;
        switch (request) {
            case RangeRequest range -> range(range);
            case PutRequest put -> put(put);
            case DeleteRangeRequest deletion -> {
                range(deletion.range());
                flag("prev_kv", deletion.prevKv());
            }
            case TxnRequest txn -> txn(txn);
            case EmptyOp _ -> {}
        }
    }

    private void range(KeyRange range) {
        bytes("key", range.key());
        bytes("range_end", range.end());
    }

    private void range(RangeRequest request) {
        range(request.range());
        number("limit", request.limit());
        number("revision", request.revision());
        choice("sort_order", request.sortOrder());
        choice("sort_target", request.sortTarget());
        flag("serializable", request.serializable());
        flag("keys_only", request.keysOnly());
        flag("count_only", request.countOnly());
        number("min_mod_revision", request.minModRevision());
        number("max_mod_revision", request.maxModRevision());
        number("min_create_revision", request.minCreateRevision());
        number("max_create_revision", request.maxCreateRevision());
    }

    private void put(PutRequest request) {
        bytes("key", request.key());
        number("value_size", request.value().length());
        number("lease", request.lease());
        flag("prev_kv", request.prevKv());
        flag("ignore_value", request.ignoreValue());
        flag("ignore_lease", request.ignoreLease());
        text.append(' ');
    }

    private void txn(TxnRequest request) {
        text.append("compare:<");
        String separator = "";
        for (Compare compare : request.compares()) {
            text.append(separator);
            first = true;
            compare(compare);
            separator = " ";
        }
        text.append("> success:<");
        operations(request.success());
        text.append("> failure:<");
        operations(request.failure());
        text.append('>');
    }

    private void compare(Compare compare) {
        choice("result", compare.result());
        choice("target", compare.target());
        bytes("key", compare.range().key());
        if (compare.target() == CompareTarget.VALUE) {
            number("value_size", compare.value().length());
        } else {
            name(compare.target() == CompareTarget.VERSION
                            ? "version"
                            : compare.target().name().toLowerCase(Locale.ROOT)
                                    + (compare.target() == CompareTarget.LEASE ? "" : "_revision"))
                    .append(compare.number());
        }
        bytes("range_end", compare.range().end());
        if (compare.target() == CompareTarget.VALUE) {
            text.append(' ');
        }
    }

    private void operations(List<RequestOp> operations) {
        String separator = "";
        for (RequestOp operation : operations) {
            text.append(separator);
            switch (operation) {
                case PutRequest _ -> nested("request_put:<", operation, '>');
                case TxnRequest _ -> nested("request_txn:<", operation, '>');
                case RangeRequest _ -> nested("request_range:{", operation, '}');
                case DeleteRangeRequest _ -> nested("request_delete_range:{", operation, '}');
                case EmptyOp _ -> {}
            }
            separator = " ";
        }
    }

    private void nested(String opening, RequestOp operation, char closing) {
        text.append(opening);
        append(operation);
        text.append(closing);
    }

    private StringBuilder name(String name) {
        if (!first) {
            text.append(' ');
        }
        first = false;
        return text.append(name).append(':');
    }

    private void number(String name, long value) {
        if (value != 0) {
            name(name).append(value);
        }
    }

    private void flag(String name, boolean value) {
        if (value) {
            name(name).append(true);
        }
    }

    private void choice(String name, Enum<?> value) {
        if (value.ordinal() != 0) {
            name(name).append(value.name());
        }
    }

    private void bytes(String name, Bytes value) {
        if (value.isEmpty()) {
            return;
        }
        name(name).append('"');
        for (int i = 0; i < value.length() && text.length() <= CHARS_MAX; i++) {
            int unsigned = value.at(i) & 0xFF;
            switch (unsigned) {
                case '"', '\\' -> text.append('\\').append((char) unsigned);
                case '\n' -> text.append("\\n");
                case '\r' -> text.append("\\r");
                case '\t' -> text.append("\\t");
                default -> {
                    if (unsigned >= ' ' && unsigned < DELETE) {
                        text.append((char) unsigned);
                    } else {
                        text.append(String.format(Locale.ROOT, "\\%03o", unsigned));
                    }
                }
            }
        }
        text.append('"');
    }
}
