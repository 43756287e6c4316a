/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.print;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.text.JsonWriter;
import dev.quorate.ctl.io.Output;
import java.util.Base64;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Writer of JSON as Go's {@code encoding/json} writes it.
 *
 * <p>Methods without the suffix {@code Always} omit a field that is zero, false or empty. Not thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class Json {
    private final Output out;
    private boolean separated = true;

    /** Creates a writer. */
    public Json(Output out) {
        this.out = out;
    }

    private void separate() {
        if (!separated) {
            out.print(",");
        }
        separated = false;
    }

    /** Writes the name of a field; its value must follow. */
    public Json name(String name) {
        separate();
        out.print("\"").print(name).print("\":");
        separated = true;
        return this;
    }

    /**
     * Starts an object or an array.
     *
     * @param bracket opening bracket
     */
    public Json open(String bracket) {
        separate();
        out.print(bracket);
        separated = true;
        return this;
    }

    /**
     * Ends an object or an array.
     *
     * @param bracket closing bracket
     */
    public Json close(String bracket) {
        out.print(bracket);
        separated = false;
        return this;
    }

    /** Ends a line, so that no comma precedes the next value. */
    public Json endLine() {
        out.print("\n");
        separated = true;
        return this;
    }

    /** Writes a value that needs no escapes, such as a number. */
    public Json literal(String literal) {
        separate();
        out.print(literal);
        return this;
    }

    /**
     * Writes a signed number unless it is zero.
     *
     * @param name name of the field
     */
    public Json number(String name, long value) {
        return value == 0 ? this : name(name).literal(Long.toString(value));
    }

    /**
     * Writes an unsigned number unless it is zero.
     *
     * @param name name of the field
     */
    public Json unsigned(String name, long value) {
        return value == 0 ? this : name(name).literal(Long.toUnsignedString(value));
    }

    /**
     * Writes a boolean unless it is false.
     *
     * @param name name of the field
     */
    public Json bool(String name, boolean value) {
        return value ? name(name).literal("true") : this;
    }

    /**
     * Writes text unless it is empty.
     *
     * @param name name of the field
     */
    public Json text(String name, String value) {
        return value.isEmpty() ? this : name(name).textValue(value);
    }

    /**
     * Writes a list of texts unless it is empty.
     *
     * @param name name of the field
     */
    public Json texts(String name, List<String> values) {
        if (!values.isEmpty()) {
            name(name).open("[");
            values.forEach(this::textValue);
            close("]");
        }
        return this;
    }

    /**
     * Writes bytes in Base64 unless they are empty.
     *
     * @param name name of the field
     */
    public Json bytes(String name, Bytes value) {
        return value.isEmpty() ? this : name(name).bytesValue(value);
    }

    /**
     * Writes bytes as text if they are UTF-8, and otherwise in Base64, with the suffix {@code _base64} in the name.
     *
     * @param name name of the field
     */
    public Json textOrBase64(String name, Bytes value) {
        String text = value.toUtf8();
        return Bytes.utf8(text).equals(value)
                ? name(name).textValue(text)
                : name(name + "_base64").bytesValue(value);
    }

    /** Writes bytes in Base64 as an element or after a name. */
    public Json bytesValue(Bytes value) {
        return literal("\"" + Base64.getEncoder().encodeToString(value.toArray()) + "\"");
    }

    /** Writes text as an element or after a name. */
    public Json textValue(String value) {
        return literal(JsonWriter.quote(value));
    }

    /** Writes the header of a response as a field, unless the response has none. */
    public Json header(ResponseHeader header) {
        boolean missing = header.clusterId() == 0 && header.revision() == 0;
        return missing ? this : name("header").open("{").headerFields(header).close("}");
    }

    /** Writes the fields of a header. */
    Json headerFields(ResponseHeader header) {
        return unsigned("cluster_id", header.clusterId())
                .unsigned("member_id", header.memberId())
                .number("revision", header.revision())
                .unsigned("raft_term", header.raftTerm());
    }

    /** Writes a key-value pair as an element or after a name. */
    public Json keyValue(KeyValue kv) {
        return open("{")
                .bytes("key", kv.key())
                .number("create_revision", kv.createRevision())
                .number("mod_revision", kv.modRevision())
                .number("version", kv.version())
                .bytes("value", kv.value())
                .number("lease", kv.lease())
                .close("}");
    }

    /**
     * Writes key-value pairs unless there are none.
     *
     * @param name name of the field
     */
    Json keyValues(String name, List<KeyValue> kvs) {
        if (!kvs.isEmpty()) {
            name(name).open("[");
            kvs.forEach(this::keyValue);
            close("]");
        }
        return this;
    }
}
