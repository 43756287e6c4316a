/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.print;

import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.message.ClusterMessages;
import dev.quorate.api.model.Member;
import dev.quorate.api.model.MemberAddResponse;
import dev.quorate.api.model.MemberListResponse;
import dev.quorate.api.model.ResponseHeader;
import java.util.List;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Reports of responses about the members of a cluster. */
@API(status = API.Status.INTERNAL)
public final class MemberReports {
    private MemberReports() {}

    public static Report list(MemberListResponse response) {
        return new Report() {
            @Override
            void simple(Simple out) {
                table().writeLines(out.out());
            }

            @Override
            void fields(Fields out) {
                out.header(response.header());
                for (Member member : response.members()) {
                    out.id("ID", member.id()).quoted("Name", member.name());
                    member.peerUrls().forEach(url -> out.quoted("PeerURL", url));
                    member.clientUrls().forEach(url -> out.quoted("ClientURL", url));
                    out.line("IsLearner", String.valueOf(member.learner())).blank();
                }
            }

            @Override
            void json(Json out, boolean hex) {
                writeJson(out, hex, response.header(), null, response.members());
            }

            @Override
            void protobuf(ProtoWriter out) {
                ClusterMessages.write(out, response);
            }

            @Override
            Table table() {
                Table table = new Table("ID", "Status", "Name", "Peer Addrs", "Client Addrs", "Is Learner");
                for (Member member : response.members()) {
                    table.row(
                            Long.toHexString(member.id()),
                            member.name().isEmpty() ? "unstarted" : "started",
                            member.name(),
                            String.join(",", member.peerUrls()),
                            String.join(",", member.clientUrls()),
                            String.valueOf(member.learner()));
                }
                return table;
            }
        };
    }

    public static Report added(MemberAddResponse response) {
        return new Report() {
            @Override
            void simple(Simple out) {
                Member member = response.member();
                out.line("Member " + padded(member.id()) + " added" + (member.learner() ? " as learner" : "")
                        + " to cluster " + padded(response.header().clusterId()));
            }

            @Override
            void json(Json out, boolean hex) {
                writeJson(out, hex, response.header(), response.member(), response.members());
            }

            @Override
            void protobuf(ProtoWriter out) {
                ClusterMessages.write(out, response);
            }
        };
    }

    /**
     * Returns the report of a removed, updated or promoted member.
     *
     * @param change the change, such as {@code removed from}
     */
    public static Report changed(long id, String change, MemberListResponse response) {
        return new Report() {
            @Override
            void simple(Simple out) {
                out.line("Member " + padded(id) + " " + change + " cluster "
                        + padded(response.header().clusterId()));
            }

            @Override
            void json(Json out, boolean hex) {
                writeJson(out, hex, response.header(), null, response.members());
            }

            @Override
            void protobuf(ProtoWriter out) {
                ClusterMessages.write(out, response);
            }
        };
    }

    private static String padded(long id) {
        String digits = Long.toHexString(id);
        return " ".repeat(16 - digits.length()) + digits;
    }

    private static void writeJson(
            Json out, boolean hex, ResponseHeader header, @Nullable Member member, List<Member> members) {
        out.open("{");
        if (hex) {
            out.name("header").open("{");
            id(out, true, "cluster_id", header.clusterId());
            id(out, true, "member_id", header.memberId());
            out.number("revision", header.revision())
                    .unsigned("raft_term", header.raftTerm())
                    .close("}");
        } else {
            out.header(header);
        }
        if (member != null) {
            out.name("member");
            write(out, hex, member);
        }
        if (hex || !members.isEmpty()) {
            out.name("members").open("[");
            members.forEach(each -> write(out, hex, each));
            out.close("]");
        }
        out.close("}");
    }

    private static void write(Json out, boolean hex, Member member) {
        out.open("{");
        id(out, hex, "ID", member.id());
        out.text("name", member.name())
                .texts("peerURLs", member.peerUrls())
                .texts("clientURLs", member.clientUrls())
                .bool("isLearner", member.learner())
                .close("}");
    }

    private static void id(Json out, boolean hex, String name, long id) {
        if (hex) {
            out.name(name).textValue(Long.toHexString(id));
        } else {
            out.unsigned(name, id);
        }
    }
}
