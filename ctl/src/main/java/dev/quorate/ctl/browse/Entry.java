/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.browse;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.PutRequest;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Fields of one key in the input of {@code import}, with the rules that JSON and YAML share. */
final class Entry {
    /** Field with which a failed export ends. */
    static final String FAILURE = "error";

    private static final String ENCODED = "_base64";
    private static final List<String> NAMES = List.of("key", "value", "key" + ENCODED, "value" + ENCODED);
    private static final List<String> V2_NAMES =
            List.of("action", "node", "nodes", "dir", "createdIndex", "modifiedIndex", "expiration");
    private static final int SHOWN_MAX = 40;

    private final long line;
    private final Map<String, Bytes> fields = new HashMap<>();

    /** Starts an entry that begins in a line. */
    Entry(long line) {
        this.line = line;
    }

    long line() {
        return line;
    }

    /** Fails unless a field with this name may follow. */
    void checkName(long at, String name) {
        if (name.equals(FAILURE)) {
            throw new InputException(at, "the export that wrote this input has failed; export the keys again");
        } else if (V2_NAMES.contains(name)) {
            throw new InputException(
                    at,
                    "the field \"" + name + "\" belongs to a dump of the v2 API, which cannot be"
                            + " imported; run \"quoratectl migrate\" with the old cluster (--from) or its"
                            + " data directory (--data-dir)");
        } else if (!NAMES.contains(name)) {
            String shown = name.length() > SHOWN_MAX ? name.substring(0, SHOWN_MAX) + "..." : name;
            throw new InputException(at, "unknown field \"" + shown + "\"; the fields are " + String.join(", ", NAMES));
        } else if (fields.containsKey(plain(name))) {
            throw new InputException(at, "the field \"" + plain(name) + "\" appears twice");
        }
    }

    private static String plain(String name) {
        return name.replace(ENCODED, "");
    }

    /**
     * Sets a field whose name was checked.
     *
     * @param encoded whether the text is Base64 even if the name does not say so
     */
    void set(long at, String name, String text, boolean encoded) {
        fields.put(plain(name), encoded || name.endsWith(ENCODED) ? decode(at, name, text) : utf8(at, name, text));
    }

    private static Bytes decode(long at, String name, String text) {
        try {
            return Bytes.wrap(Base64.getDecoder().decode(text.replaceAll("\\s", "")));
        } catch (IllegalArgumentException e) {
            throw new InputException(at, "the field \"" + name + "\" has malformed Base64: " + e.getMessage());
        }
    }

    private static Bytes utf8(long at, String name, String text) {
        Bytes bytes = Bytes.utf8(text);
        if (!bytes.toUtf8().equals(text)) {
            throw new InputException(
                    at, "the field \"" + name + "\" has half a surrogate pair; write bytes as " + name + ENCODED);
        }
        return bytes;
    }

    /** Returns the request that stores the entry. Fails if a field is missing. */
    PutRequest toPut() {
        Bytes key = fields.get("key");
        Bytes value = fields.get("value");
        if (key == null || key.isEmpty()) {
            throw new InputException(line, "the field \"key\" is " + (key == null ? "missing" : "empty"));
        } else if (value == null) {
            throw new InputException(line, "the field \"value\" is missing; write \"\" for an empty value");
        }
        return PutRequest.of(key, value);
    }
}
