/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.model.AlarmAction;
import dev.quorate.api.model.AlarmRequest;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.model.Member;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.schema.Command;
import dev.quorate.schema.MemberRecords;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Request to the v2 store in a log entry of etcd 3.5 or earlier. The message {@code etcdserverpb.Request} is either the
 * whole entry or field 2 of an {@code InternalRaftRequest}.
 *
 * <p>Source: etcd v3.5.35 and v3.6.16, {@code server/etcdserver/server.go}.
 */
@API(status = API.Status.INTERNAL)
public record V2Entry(String method, String path, Bytes value) {
    private static final int ID_TAG = 1 << 3;
    private static final int METHOD_TAG = 2 << 3 | 2;
    private static final Set<String> METHODS = Set.of("PUT", "POST", "DELETE", "QGET", "SYNC");
    private static final Pattern ATTRIBUTES = Pattern.compile("/0/members/([0-9a-fA-F]{1,16})/attributes");

    /** Returns the request in an entry; null if it has none. For commands of the v3 API, this reads one byte. */
    public static @Nullable V2Entry of(Entry entry) {
        Bytes data = entry.data();
        if (entry.type() != EntryType.NORMAL || data.isEmpty() || (data.at(0) != ID_TAG && data.at(0) != METHOD_TAG)) {
            return null;
        }
        ProtoReader reader = new ProtoReader(data);
        while (reader.next()) {
            if (reader.field() == 2) {
                Bytes field = reader.bytes();
                return decode(field.length() <= 6 && METHODS.contains(field.toUtf8()) ? data : field);
            }
            reader.skip();
        }
        return null;
    }

    private static V2Entry decode(Bytes message) {
        String method = "";
        String path = "";
        Bytes value = Bytes.EMPTY;
        ProtoReader reader = new ProtoReader(message);
        while (reader.next()) {
            switch (reader.field()) {
                case 2 -> method = reader.string();
                case 3 -> path = reader.bytes().toUtf8();
                case 4 -> value = reader.bytes();
                default -> reader.skip();
            }
        }
        return new V2Entry(method, path, value);
    }

    /** Returns whether the request stores a key, a user or a role of the v2 API. */
    public boolean storesData() {
        return (method.equals("PUT") || method.equals("POST"))
                && (path.startsWith("/1") || path.startsWith("/2/users/") || path.startsWith("/2/roles/"));
    }

    /**
     * Returns the command with the same effect on the v3 store. etcd 3.5 publishes members and the cluster version by
     * v2 requests. All other requests become a query.
     */
    public Command<?> toCommand() {
        Matcher attributes = ATTRIBUTES.matcher(path);
        if (method.equals("PUT") && attributes.matches()) {
            Member published = MemberRecords.decode(value);
            return new Command.ClusterMemberAttrSet(
                    Long.parseUnsignedLong(attributes.group(1), 16), published.name(), published.clientUrls());
        }
        if (method.equals("PUT") && path.equals("/0/version")) {
            return new Command.ClusterVersionSet(value.toUtf8());
        }
        return new Command.Alarm(new AlarmRequest(AlarmAction.GET, 0, AlarmType.NONE));
    }
}
