/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.apiguardian.api.API;

/**
 * The keys of a set of shards. They are outside {@code NAME/}, where an application is likely to keep its data.
 *
 * <pre>
 * NAME.shards/count                  the count that applies, without a lease
 * NAME.shards/instances/LEASE.read   an instance's count, followed by " leaving" once it is closed
 * NAME.shards/owners/NUMBER          the owner's process, with the lease of its instance
 * </pre>
 */
@API(status = API.Status.INTERNAL)
public record ShardKeys(Bytes name) {
    static final String LEAVING = " leaving";

    private static final Pattern NUMBER = Pattern.compile("0|[1-9][0-9]{0,3}");

    private Bytes key(String end) {
        return name.concat(Bytes.utf8(".shards/" + end));
    }

    KeyRange all() {
        return KeyRange.prefix(key(""));
    }

    Bytes count() {
        return key("count");
    }

    Participants instances() {
        return new Participants(key("instances"));
    }

    Bytes owner(int shard) {
        return key("owners/" + shard);
    }

    public KeyRange owners() {
        return KeyRange.prefix(key("owners/"));
    }

    /** Returns the keys of owners among some keys, by shard. */
    public SortedMap<Integer, KeyValue> ownersIn(Iterable<KeyValue> keys) {
        Bytes prefix = owners().key();
        SortedMap<Integer, KeyValue> owners = new TreeMap<>();
        for (KeyValue each : keys) {
            Bytes key = each.key();
            String end = key.startsWith(prefix)
                    ? key.slice(prefix.length(), key.length()).toUtf8()
                    : "";
            if (NUMBER.matcher(end).matches()) {
                owners.put(Integer.valueOf(end), each);
            }
        }
        return owners;
    }
}
