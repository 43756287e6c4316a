/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.schema;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.api.text.JsonWriter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apiguardian.api.API;

/**
 * Encodes the membership in the format of etcd's {@code .snap} files: the JSON of a v2 store that contains only the
 * membership.
 *
 * <pre>
 * /0/members/ID/raftAttributes     {"peerURLs":[…]}
 * /0/members/ID/attributes         {"name":"…","clientURLs":[…]}, after the member has published them
 * /0/removed_members/ID            empty
 * /0/version                       the cluster version, once it is set
 * /1                               root of v2 keys, always empty
 * </pre>
 *
 * <p>Each file has its own modified index, starting at 1, and an event in the event history. Source: etcd v3.7.1,
 * {@code server/etcdserver/cluster_util.go}, {@code server/etcdserver/api/v2store}. Verified against a file written by
 * etcd.
 */
@API(status = API.Status.INTERNAL)
public final class V2StoreRecord {
    private static final int EVENTS_MAX = 1000;
    private static final String NO_EXPIRY = "0001-01-01T00:00:00Z";

    /** File of a member: its id, its name and the field with its value. Quotes inside a value are escaped. */
    private static final Pattern MEMBER_FILE = Pattern.compile(
            "\"Path\":\"/0/members/([0-9a-f]{1,16})/(raftAttributes|attributes)\".*?(\"Value\":.*?),\"Children\":");

    private final List<String> events = new ArrayList<>();
    private int created;
    private int set;

    private V2StoreRecord() {}

    /**
     * Encodes a membership.
     *
     * @param members the members, sorted by id
     * @param removed ids of the removed members
     * @param clusterVersion the cluster version; empty if it is not set
     * @return the JSON
     */
    public static Bytes encode(Collection<Member> members, Collection<Long> removed, String clusterVersion) {
        return Bytes.utf8(new V2StoreRecord().store(members, removed, clusterVersion));
    }

    /** Returns the members in the JSON of a v2 store, which may also contain keys. */
    public static List<Member> members(Bytes store) {
        Map<String, Member> files = new HashMap<>();
        List<String> ids = new ArrayList<>();
        for (Matcher file = MEMBER_FILE.matcher(store.toUtf8()); file.find(); ) {
            JsonReader value = new JsonReader(Bytes.utf8("{" + file.group(3) + "}"));
            value.next();
            files.put(file.group(1) + file.group(2), MemberRecords.decode(Bytes.utf8(value.string())));
            if (file.group(2).equals("raftAttributes")) {
                ids.add(file.group(1));
            }
        }
        List<Member> members = new ArrayList<>();
        for (String id : ids) {
            Member raft = Objects.requireNonNull(files.get(id + "raftAttributes"));
            Member named = files.getOrDefault(id + "attributes", raft);
            members.add(new Member(
                    Long.parseUnsignedLong(id, 16), named.name(), raft.peerUrls(), named.clientUrls(), raft.learner()));
        }
        return members;
    }

    private String store(Collection<Member> members, Collection<Long> removed, String clusterVersion) {
        StringBuilder children = new StringBuilder();
        if (!members.isEmpty()) {
            int first = events.size() + 1;
            StringBuilder each = new StringBuilder();
            for (Member member : members) {
                append(each, Long.toHexString(member.id()), member(member));
            }
            append(children, "members", directory("/0/members", first, each));
        }
        if (!removed.isEmpty()) {
            int first = events.size() + 1;
            StringBuilder each = new StringBuilder();
            for (long id : removed) {
                String name = Long.toHexString(id);
                append(each, name, file("create", "/0/removed_members/" + name, ""));
                created++;
            }
            append(children, "removed_members", directory("/0/removed_members", first, each));
        }
        if (!clusterVersion.isEmpty()) {
            append(children, "version", file("set", "/0/version", clusterVersion));
            set++;
        }
        StringBuilder top = new StringBuilder();
        append(top, "0", directory("/0", 0, children));
        append(top, "1", directory("/1", 0, new StringBuilder()));
        return "{\"Root\":" + directory("/", 0, top) + ",\"WatcherHub\":" + history() + ",\"CurrentIndex\":"
                + events.size() + ",\"Stats\":" + statistics() + ",\"CurrentVersion\":2}";
    }

    private String member(Member member) {
        int first = events.size() + 1;
        String path = "/0/members/" + Long.toHexString(member.id());
        JsonWriter addresses = new JsonWriter().strings("peerURLs", member.peerUrls());
        if (member.learner()) {
            addresses.bool("isLearner", true);
        }
        String raft = file("create", path + "/raftAttributes", addresses.toText());
        created++;
        StringBuilder files = new StringBuilder();
        if (!member.clientUrls().isEmpty()) {
            JsonWriter published = new JsonWriter();
            if (!member.name().isEmpty()) {
                published.string("name", member.name());
            }
            published.strings("clientURLs", member.clientUrls());
            append(files, "attributes", file("set", path + "/attributes", published.toText()));
            set++;
        }
        append(files, "raftAttributes", raft);
        return directory(path, first, files);
    }

    /** Adds a file and its event. */
    private String file(String action, String path, String value) {
        int index = events.size() + 1;
        events.add("{\"action\":\"" + action + "\",\"node\":{\"key\":\"" + path + "\",\"value\":"
                + JsonWriter.quote(value) + ",\"modifiedIndex\":" + index + ",\"createdIndex\":" + index + "}}");
        return node(path, index, value, "null");
    }

    private static String directory(String path, int index, StringBuilder children) {
        return node(path, index, "", "{" + children + "}");
    }

    private static String node(String path, int index, String value, String children) {
        return "{\"Path\":\"" + path + "\",\"CreatedIndex\":" + index + ",\"ModifiedIndex\":" + index
                + ",\"ExpireTime\":\"" + NO_EXPIRY + "\",\"Value\":" + JsonWriter.quote(value) + ",\"Children\":"
                + children + "}";
    }

    private static void append(StringBuilder children, String name, String node) {
        children.append(children.isEmpty() ? "" : ",")
                .append('"')
                .append(name)
                .append("\":")
                .append(node);
    }

    /** Encodes the event history, a ring buffer. etcd continues to write into it, so it must have its full capacity. */
    private String history() {
        int count = events.size();
        int size = Math.min(count, EVENTS_MAX);
        String[] ring = new String[EVENTS_MAX];
        for (int i = count - size; i < count; i++) {
            ring[i % EVENTS_MAX] = events.get(i);
        }
        return "{\"EventHistory\":{\"Queue\":{\"Events\":[" + String.join(",", ring) + "],\"Size\":" + size
                + ",\"Front\":" + (count - size) % EVENTS_MAX + ",\"Back\":" + count % EVENTS_MAX + ",\"Capacity\":"
                + EVENTS_MAX + "},\"StartIndex\":" + (size == 0 ? 0 : count - size + 1) + ",\"LastIndex\":" + count
                + "}}";
    }

    /** Encodes the operation statistics, which etcd does not evaluate. A new v2 store starts with one failed get. */
    private String statistics() {
        return "{\"getsSuccess\":0,\"getsFail\":1,\"setsSuccess\":" + set
                + ",\"setsFail\":0,\"deleteSuccess\":0,\"deleteFail\":0,\"updateSuccess\":0,\"updateFail\":0,"
                + "\"createSuccess\":" + created
                + ",\"createFail\":0,\"compareAndSwapSuccess\":0,\"compareAndSwapFail\":0,"
                + "\"compareAndDeleteSuccess\":0,\"compareAndDeleteFail\":0,\"expireCount\":0,\"watchers\":0}";
    }
}
