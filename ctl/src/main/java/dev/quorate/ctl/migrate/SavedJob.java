/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.migrate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.text.KeyText;
import dev.quorate.migrate.TtlMode;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Progress of the copy of one prefix, stored as {@code cluster=cdf818194e3a8c32 ttl=keep index=12 keys=5f0c…}.
 *
 * @param cluster id of the source
 * @param index the position
 * @param checksum identifies the keys that the copy has written; see {@link KvTarget}
 */
record SavedJob(String cluster, TtlMode ttl, long index, long checksum) {
    private static final Pattern FORMAT =
            Pattern.compile("cluster=(.*) ttl=(keep|lease|drop) index=([0-9]{1,18}) keys=([0-9a-f]{1,16})");

    static SavedJob decode(KeyValue stored) {
        Matcher fields = FORMAT.matcher(stored.value().toUtf8());
        if (!fields.matches()) {
            throw malformed(stored);
        }
        return new SavedJob(
                fields.group(1),
                TtlMode.valueOf(fields.group(2).toUpperCase(Locale.ROOT)),
                Long.parseLong(fields.group(3)),
                Long.parseUnsignedLong(fields.group(4), 16));
    }

    /** Reads a position without a job. */
    static long decodeIndex(KeyValue stored) {
        String text = stored.value().toUtf8();
        if (!text.matches("[0-9]{1,18}")) {
            throw malformed(stored);
        }
        return Long.parseLong(text);
    }

    private static IllegalArgumentException malformed(KeyValue stored) {
        return new IllegalArgumentException("the key " + KeyText.of(stored.key())
                + " of the new cluster does not hold the progress of a live copy: export it and delete it first");
    }

    Bytes encode() {
        return Bytes.utf8("cluster=" + cluster + " ttl=" + ttl.name().toLowerCase(Locale.ROOT) + " index=" + index
                + " keys=" + Long.toHexString(checksum));
    }
}
