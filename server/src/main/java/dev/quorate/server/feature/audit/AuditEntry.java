/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.audit;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.text.JsonWriter;
import java.time.Instant;
import java.util.Base64;

/**
 * A line of the audit log.
 *
 * @param wallMillis when the call has ended, in milliseconds since 1970-01-01 UTC
 * @param user name of the user; empty if there is none
 * @param client network address of the client; empty for the program that embeds the member
 * @param subject method, keys and names of the call
 * @param outcome whether it succeeded
 * @param error message of a failed call; otherwise empty
 * @param revision revision in the response; 0 if there is none
 */
record AuditEntry(
        long wallMillis, String user, String client, Subject subject, Outcome outcome, String error, long revision) {
    /** Estimated size of an entry without its keys and texts. */
    private static final int OVERHEAD_BYTES = 300;

    enum Outcome {
        OK,
        DENIED,
        FAILED;

        String text() {
            return name().toLowerCase(java.util.Locale.ROOT);
        }
    }

    /** Returns the approximate size of the entry in memory. */
    long sizeBytes() {
        return OVERHEAD_BYTES + 2L * (user.length() + error.length()) + subject.sizeBytes();
    }

    /** Returns the line, including the line feed. */
    String toJson() {
        StringBuilder line = new StringBuilder(256);
        line.append("{\"time\":\"").append(Instant.ofEpochMilli(wallMillis)).append('"');
        text(line, "user", user);
        text(line, "client", client);
        text(line, "method", subject.method());
        names(line);
        keys(line);
        text(line, "outcome", outcome.text());
        if (!error.isEmpty()) {
            text(line, "error", error);
        }
        if (revision != 0) {
            line.append(",\"revision\":").append(revision);
        }
        return line.append("}\n").toString();
    }

    private void names(StringBuilder line) {
        if (!subject.names().isEmpty()) {
            line.append(",\"names\":[");
            for (int i = 0; i < subject.names().size(); i++) {
                line.append(i == 0 ? "" : ",");
                quote(line, subject.names().get(i));
            }
            line.append(']');
        }
        if (subject.namesOmitted() > 0) {
            line.append(",\"names_omitted\":").append(subject.namesOmitted());
        }
    }

    private void keys(StringBuilder line) {
        if (!subject.keys().isEmpty()) {
            line.append(",\"keys\":[");
            for (int i = 0; i < subject.keys().size(); i++) {
                KeyRange range = subject.keys().get(i);
                line.append(i == 0 ? "{" : ",{");
                bytes(line, "key", range.key());
                if (!range.isSingle()) {
                    line.append(',');
                    bytes(line, "range_end", range.end());
                }
                line.append('}');
            }
            line.append(']');
        }
        if (subject.keysOmitted() > 0) {
            line.append(",\"keys_omitted\":").append(subject.keysOmitted());
        }
    }

    /** Writes bytes as text if they are UTF-8, otherwise in Base64 under another name. */
    private static void bytes(StringBuilder line, String name, Bytes value) {
        String text = value.toUtf8();
        boolean utf8 = Bytes.utf8(text).equals(value);
        line.append('"').append(name).append(utf8 ? "\":" : "_base64\":");
        quote(line, utf8 ? text : Base64.getEncoder().encodeToString(value.toArray()));
    }

    private static void text(StringBuilder line, String name, String value) {
        line.append(",\"").append(name).append("\":");
        quote(line, value);
    }

    private static void quote(StringBuilder line, String value) {
        JsonWriter.quote(line, value, JsonWriter.Escapes.LOG);
    }
}
