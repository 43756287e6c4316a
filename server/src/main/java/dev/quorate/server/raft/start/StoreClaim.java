/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.membership.MemberIds;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import java.util.List;

/**
 * The store that an instance holds, as it tells the other instances of its initial cluster. Immutable.
 *
 * @param startId random id of this start. It tells plain stores apart, which all have the same member and cluster id
 * @param name names the instance in messages
 */
record StoreClaim(Kind kind, long clusterId, long memberId, long startId, String name) {
    /** The names are sent to peers. */
    enum Kind {
        /** Has no data, and is about to bootstrap a cluster. */
        EMPTY,
        /** Has a plain store, or is embedded and has always been alone. It is still asking whether it may serve. */
        STARTING_PLAIN,
        /** Has a plain store, and does not yield any more. */
        PLAIN,
        /** Has any other store, or has joined or bootstrapped a cluster. */
        MEMBER
    }

    enum Reaction {
        IGNORE,
        /** Ask again: the other instance is about to serve or to yield. */
        WAIT,
        /** Fail the start. */
        YIELD,
        /** Keep serving, and report the other store. */
        REPORT
    }

    /** Derives the claim of etcd or of an earlier release from its member list. Neither ever yields. */
    static StoreClaim of(String name, long clusterId, List<Member> members) {
        Member sole = members.size() == 1 ? members.get(0) : null;
        boolean plain = sole != null
                && clusterId == MemberIds.ofCluster(List.of(sole.id()))
                && (sole.peerUrls().equals(Flags.INITIAL_ADVERTISE_PEER_URLS.defaultValue())
                        || sole.name().equals(MemberConfig.DEFAULTS.name()));
        return new StoreClaim(plain ? Kind.PLAIN : Kind.MEMBER, clusterId, sole == null ? 0 : sole.id(), 0, name);
    }

    /** Decides what this instance does about another one. */
    Reaction against(StoreClaim other) {
        if (other.kind == Kind.EMPTY || other.startId == startId) {
            return Reaction.IGNORE;
        }
        return switch (kind) {
            case EMPTY ->
                switch (other.kind) {
                    case PLAIN -> Reaction.YIELD;
                    case STARTING_PLAIN -> Reaction.WAIT;
                    case EMPTY, MEMBER -> Reaction.IGNORE;
                };
            case STARTING_PLAIN -> Reaction.YIELD; // it has never had a peer, so any data is another store
            case PLAIN, MEMBER ->
                other.serves() && (other.clusterId != clusterId || other.memberId == memberId)
                        ? Reaction.REPORT
                        : Reaction.IGNORE;
        };
    }

    /** Returns whether another instance serves a cluster of its own. */
    boolean isBeside(StoreClaim other) {
        return other.serves() && other.clusterId != clusterId;
    }

    boolean serves() {
        return kind == Kind.PLAIN || kind == Kind.MEMBER;
    }

    StoreClaim serving() {
        Kind next = kind == Kind.EMPTY || kind == Kind.MEMBER ? Kind.MEMBER : Kind.PLAIN;
        return new StoreClaim(next, clusterId, memberId, startId, name);
    }

    Bytes encode() {
        return Bytes.utf8(kind + " " + clusterId + " " + memberId + " " + startId + " " + name);
    }

    /** Throws an {@link IllegalArgumentException} if the bytes are no claim. */
    static StoreClaim decode(Bytes bytes) {
        String[] parts = bytes.toUtf8().split(" ", 5);
        if (parts.length < 5) {
            throw new IllegalArgumentException("the description of the store is incomplete");
        }
        return new StoreClaim(
                Kind.valueOf(parts[0]),
                Long.parseLong(parts[1]),
                Long.parseLong(parts[2]),
                Long.parseLong(parts[3]),
                parts[4].substring(0, Math.min(parts[4].length(), 300)));
    }
}
