/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.schema;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.api.text.JsonWriter;
import java.util.Collection;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Encoding of members as JSON, in bucket {@code members}, in configuration changes and in responses to other members.
 *
 * <p>Two fields are not in etcd, which ignores them. {@code started} marks a member that has published itself without
 * client URLs. {@code maxLearners} is the limit of the member that has proposed a learner.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdserver/api/membership/member.go}, {@code cluster.go}.
 */
@API(status = API.Status.INTERNAL)
public final class MemberRecords {
    /** Value of the row of a removed member in bucket {@code members_removed}. */
    public static final Bytes REMOVED = Bytes.utf8("removed");

    private MemberRecords() {}

    /**
     * Context of a configuration change.
     *
     * @param member attributes of the member after the change
     * @param promote whether the change promotes a learner to a voter
     */
    public record Context(Member member, boolean promote) {}

    /**
     * Returns the key of a member in buckets {@code members} and {@code members_removed}.
     *
     * @param id member id, unsigned
     * @return lowercase hexadecimal digits without leading zeros
     */
    public static Bytes key(long id) {
        return Bytes.utf8(Long.toHexString(id));
    }

    /**
     * Decodes a key.
     *
     * @return the member id, unsigned
     * @throws IllegalArgumentException if the key is not a hexadecimal number
     */
    public static long id(Bytes key) {
        return Long.parseUnsignedLong(key.toUtf8(), 16);
    }

    /**
     * Encodes a member.
     *
     * @return the JSON
     */
    public static Bytes encode(Member member) {
        return fields(member).toBytes();
    }

    /** Encodes a member, with the mark that {@link #hasStarted} reads. */
    public static Bytes encode(Member member, boolean started) {
        return fields(member, started).toBytes();
    }

    /** Returns whether the member in the JSON has published itself, with or without client URLs. */
    public static boolean hasStarted(Bytes json) {
        JsonReader mark = field(json, "started");
        return (mark != null && mark.bool()) || !decode(json).clientUrls().isEmpty();
    }

    /** Returns the members of a list that have published themselves. */
    public static Set<Long> startedIds(Bytes json) {
        return JsonReader.elements(json).stream()
                .filter(MemberRecords::hasStarted)
                .map(member -> decode(member).id())
                .collect(Collectors.toSet());
    }

    /** Encodes the context of a change that adds a learner, with the limit by which all members decide on it. */
    public static Bytes encodeLearner(Member learner, int learnersMax) {
        return fields(learner).number("maxLearners", learnersMax).toBytes();
    }

    /** Returns the limit of learners in the context of a change; empty if etcd or an older release wrote it. */
    public static OptionalInt learnersMax(Bytes json) {
        JsonReader limit = field(json, "maxLearners");
        return limit == null ? OptionalInt.empty() : OptionalInt.of((int) limit.number());
    }

    private static @Nullable JsonReader field(Bytes json, String name) {
        JsonReader reader = new JsonReader(json);
        while (reader.next()) {
            if (reader.name().equals(name)) {
                return reader;
            }
            reader.skip();
        }
        return null;
    }

    /**
     * Decodes a member.
     *
     * @throws IllegalArgumentException if the JSON is malformed
     */
    public static Member decode(Bytes json) {
        return decodeContext(json).member();
    }

    /**
     * Decodes the member list in a response of another member.
     *
     * @return the members, in the same order
     * @throws IllegalArgumentException if the JSON is malformed
     */
    public static List<Member> decodeList(Bytes json) {
        return JsonReader.elements(json).stream().map(MemberRecords::decode).toList();
    }

    /**
     * Encodes the context of a change that adds or promotes a member. The context of an update is the member alone
     * ({@link #encode}).
     *
     * @return the JSON
     */
    public static Bytes encodeContext(Context context) {
        return fields(context.member()).bool("isPromote", context.promote()).toBytes();
    }

    /**
     * Decodes the context of a configuration change.
     *
     * @return the context; {@code promote} is false if the field is absent
     * @throws IllegalArgumentException if the JSON is malformed
     */
    public static Context decodeContext(Bytes json) {
        long id = 0;
        String name = "";
        List<String> peerUrls = List.of();
        List<String> clientUrls = List.of();
        boolean learner = false;
        boolean promote = false;
        JsonReader reader = new JsonReader(json);
        while (reader.next()) {
            switch (reader.name()) {
                case "id" -> id = reader.number();
                case "peerURLs" -> peerUrls = reader.strings();
                case "isLearner" -> learner = reader.bool();
                case "name" -> name = reader.string();
                case "clientURLs" -> clientUrls = reader.strings();
                case "isPromote" -> promote = reader.bool();
                default -> reader.skip();
            }
        }
        return new Context(new Member(id, name, peerUrls, clientUrls, learner), promote);
    }

    /**
     * Encodes the member list for a response to another member.
     *
     * @return the JSON, with the trailing newline that etcd sends
     */
    public static Bytes encodeAll(Collection<Member> members) {
        return encodeAll(members, id -> false);
    }

    /** Encodes the member list, with the mark that {@link #startedIds} reads. */
    public static Bytes encodeAll(Collection<Member> members, LongPredicate started) {
        return Bytes.utf8(members.stream()
                .map(member -> fields(member, started.test(member.id())).toText())
                .collect(Collectors.joining(",", "[", "]\n")));
    }

    private static JsonWriter fields(Member member, boolean started) {
        return started && member.clientUrls().isEmpty() ? fields(member).bool("started", true) : fields(member);
    }

    private static JsonWriter fields(Member member) {
        JsonWriter writer = new JsonWriter().number("id", member.id()).strings("peerURLs", member.peerUrls());
        if (member.learner()) {
            writer.bool("isLearner", true);
        }
        if (!member.name().isEmpty()) {
            writer.string("name", member.name());
        }
        if (!member.clientUrls().isEmpty()) {
            writer.strings("clientURLs", member.clientUrls());
        }
        return writer;
    }
}
