/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.print;

import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.message.MaintenanceMessages;
import dev.quorate.api.model.AlarmMember;
import dev.quorate.api.model.AlarmResponse;
import dev.quorate.api.model.DowngradeResponse;
import dev.quorate.api.model.HashKvResponse;
import dev.quorate.api.model.StatusResponse;
import dev.quorate.ctl.text.Numbers;
import java.util.List;
import org.apiguardian.api.API;

/** Reports about the endpoints of a cluster, alarms and maintenance. */
@API(status = API.Status.INTERNAL)
public final class EndpointReports {
    private EndpointReports() {}

    /**
     * Result of a health check.
     *
     * @param healthy whether it has answered and no alarm is active
     * @param took duration of the check
     * @param error the problem; empty if there is none
     */
    public record Health(String endpoint, boolean healthy, String took, String error) {}

    /** Status of an endpoint. */
    public record Status(String endpoint, StatusResponse response) {}

    /** Hash of an endpoint. */
    public record HashKv(String endpoint, HashKvResponse response) {}

    /**
     * Returns the report of health checks.
     *
     * @param checks one result per endpoint
     */
    public static Report health(List<Health> checks) {
        return new Report() {
            @Override
            void simple(Simple out) {
                for (Health each : checks) {
                    if (each.error().isEmpty()) {
                        out.line(each.endpoint() + " is healthy: successfully committed proposal: took = "
                                + each.took());
                    } else {
                        out.err()
                                .println(each.endpoint() + " is unhealthy: failed to commit proposal: " + each.error());
                    }
                }
            }

            @Override
            void fields(Fields out) {
                for (Health each : checks) {
                    out.quoted("Endpoint", each.endpoint())
                            .line("Health", String.valueOf(each.healthy()))
                            .line("Took", each.took())
                            .line("Error", each.error())
                            .blank();
                }
            }

            @Override
            void json(Json out, boolean hex) {
                out.open("[");
                for (Health each : checks) {
                    out.open("{")
                            .name("endpoint")
                            .textValue(each.endpoint())
                            .name("health")
                            .literal(String.valueOf(each.healthy()))
                            .name("took")
                            .textValue(each.took())
                            .text("error", each.error())
                            .close("}");
                }
                out.close("]");
            }

            @Override
            Table table() {
                Table table = new Table("endpoint", "health", "took", "error");
                checks.forEach(
                        each -> table.row(each.endpoint(), String.valueOf(each.healthy()), each.took(), each.error()));
                return table;
            }
        };
    }

    /**
     * Returns the report of the status of endpoints.
     *
     * @param list one status per endpoint
     */
    public static Report status(List<Status> list) {
        return new StatusReport(list);
    }

    /**
     * Returns the report of the hashes of endpoints.
     *
     * @param hashes one hash per endpoint
     */
    public static Report hashKv(List<HashKv> hashes) {
        return new Report() {
            @Override
            void simple(Simple out) {
                table().writeLines(out.out());
            }

            @Override
            void fields(Fields out) {
                for (HashKv each : hashes) {
                    HashKvResponse response = each.response();
                    out.header(response.header())
                            .quoted("Endpoint", each.endpoint())
                            .line("Hash", Integer.toUnsignedString(response.hash()))
                            .line("HashRevision", response.hashRevision())
                            .blank();
                }
            }

            @Override
            void json(Json out, boolean hex) {
                if (hashes.isEmpty()) {
                    out.literal("null");
                    return;
                }
                out.open("[");
                for (HashKv each : hashes) {
                    HashKvResponse response = each.response();
                    out.open("{")
                            .name("Endpoint")
                            .textValue(each.endpoint())
                            .name("HashKV")
                            .open("{");
                    out.header(response.header())
                            .number("hash", Integer.toUnsignedLong(response.hash()))
                            .number("compact_revision", response.compactRevision())
                            .number("hash_revision", response.hashRevision())
                            .close("}")
                            .close("}");
                }
                out.close("]");
            }

            @Override
            Table table() {
                Table table = new Table("endpoint", "hash", "hash_revision");
                for (HashKv each : hashes) {
                    table.row(
                            each.endpoint(),
                            Integer.toUnsignedString(each.response().hash()),
                            Long.toString(each.response().hashRevision()));
                }
                return table;
            }
        };
    }

    public static Report alarms(AlarmResponse response) {
        return new Report() {
            @Override
            void simple(Simple out) {
                for (AlarmMember each : response.alarms()) {
                    out.line("memberID:" + Long.toUnsignedString(each.memberId()) + " alarm:" + each.alarm());
                }
            }

            @Override
            void fields(Fields out) {
                out.header(response.header());
                for (AlarmMember each : response.alarms()) {
                    out.id("MemberID", each.memberId())
                            .line("AlarmType", each.alarm().name())
                            .blank();
                }
            }

            @Override
            void json(Json out, boolean hex) {
                out.open("{").header(response.header());
                if (!response.alarms().isEmpty()) {
                    out.name("alarms").open("[");
                    for (AlarmMember each : response.alarms()) {
                        out.open("{")
                                .unsigned("memberID", each.memberId())
                                .number("alarm", each.alarm().ordinal())
                                .close("}");
                    }
                    out.close("]");
                }
                out.close("}");
            }

            @Override
            void protobuf(ProtoWriter out) {
                MaintenanceMessages.write(out, response);
            }
        };
    }

    /**
     * Returns the report of a moved leadership.
     *
     * @param from id of the former leader
     * @param to id of the new leader
     */
    public static Report leaderMoved(long from, long to) {
        return new Report() {
            @Override
            void simple(Simple out) {
                out.line("Leadership transferred from " + Long.toHexString(from) + " to " + Long.toHexString(to));
            }

            @Override
            void json(Json out, boolean hex) {
                out.literal("{}"); // the response has no header
            }

            @Override
            void protobuf(ProtoWriter out) {}
        };
    }

    /**
     * Returns the report of a step of a downgrade.
     *
     * @param step {@code validate}, {@code enable} or {@code cancel}
     */
    public static Report downgrade(String step, DowngradeResponse response) {
        return new Report() {
            @Override
            void simple(Simple out) {
                out.line("Downgrade " + step + " success, cluster version " + response.version());
            }

            @Override
            void json(Json out, boolean hex) {
                out.open("{")
                        .header(response.header())
                        .text("version", response.version())
                        .close("}");
            }

            @Override
            void protobuf(ProtoWriter out) {
                MaintenanceMessages.write(out, response);
            }
        };
    }

    private static final class StatusReport extends Report {
        private final List<Status> list;

        StatusReport(List<Status> list) {
            this.list = list;
        }

        @Override
        void simple(Simple out) {
            table().writeLines(out.out());
        }

        @Override
        void fields(Fields out) {
            for (Status each : list) {
                StatusResponse response = each.response();
                out.header(response.header())
                        .quoted("Version", response.version())
                        .quoted("StorageVersion", response.storageVersion())
                        .line("DBSize", response.dbSizeBytes())
                        .line("DBSizeInUse", response.dbSizeInUseBytes())
                        .line("DBSizeQuota", response.dbSizeQuotaBytes())
                        .line("Leader", Long.toUnsignedString(response.leader()))
                        .line("IsLearner", String.valueOf(response.learner()))
                        .line("RaftIndex", Long.toUnsignedString(response.raftIndex()))
                        .line("RaftAppliedIndex", Long.toUnsignedString(response.raftAppliedIndex()))
                        .line("Errors", "[" + String.join(" ", response.errors()) + "]")
                        .quoted("Endpoint", each.endpoint())
                        .quoted("DowngradeTargetVersion", response.downgrade().targetVersion())
                        .line(
                                "DowngradeEnabled",
                                String.valueOf(response.downgrade().enabled()))
                        .blank();
            }
        }

        @Override
        void json(Json out, boolean hex) {
            if (list.isEmpty()) {
                out.literal("null");
                return;
            }
            out.open("[");
            for (Status each : list) {
                out.open("{")
                        .name("Endpoint")
                        .textValue(each.endpoint())
                        .name("Status")
                        .open("{");
                write(out, each.response());
                out.close("}").close("}");
            }
            out.close("]");
        }

        private static void write(Json out, StatusResponse response) {
            out.header(response.header())
                    .text("version", response.version())
                    .number("dbSize", response.dbSizeBytes())
                    .unsigned("leader", response.leader())
                    .unsigned("raftIndex", response.raftIndex())
                    .unsigned("raftTerm", response.raftTerm())
                    .unsigned("raftAppliedIndex", response.raftAppliedIndex())
                    .texts("errors", response.errors())
                    .number("dbSizeInUse", response.dbSizeInUseBytes())
                    .bool("isLearner", response.learner())
                    .text("storageVersion", response.storageVersion())
                    .number("dbSizeQuota", response.dbSizeQuotaBytes())
                    .name("downgradeInfo")
                    .open("{")
                    .bool("enabled", response.downgrade().enabled())
                    .text("targetVersion", response.downgrade().targetVersion())
                    .close("}");
        }

        @Override
        Table table() {
            Table table = new Table(
                    "endpoint",
                    "ID",
                    "version",
                    "storage version",
                    "db size",
                    "in use",
                    "percentage not in use",
                    "quota",
                    "is leader",
                    "is learner",
                    "raft term",
                    "raft index",
                    "raft applied index",
                    "errors",
                    "downgrade target version",
                    "downgrade enabled");
            for (Status each : list) {
                table.row(row(each.endpoint(), each.response()));
            }
            return table;
        }

        private static String[] row(String endpoint, StatusResponse response) {
            long inUse = response.dbSizeInUseBytes() * 100 / Math.max(1, response.dbSizeBytes());
            return new String[] {
                endpoint,
                Long.toHexString(response.header().memberId()),
                response.version(),
                response.storageVersion(),
                Numbers.size(response.dbSizeBytes()),
                Numbers.size(response.dbSizeInUseBytes()),
                100 - inUse + "%",
                Numbers.size(response.dbSizeQuotaBytes()),
                String.valueOf(response.leader() == response.header().memberId()),
                String.valueOf(response.learner()),
                Long.toUnsignedString(response.raftTerm()),
                Long.toUnsignedString(response.raftIndex()),
                Long.toUnsignedString(response.raftAppliedIndex()),
                String.join(", ", response.errors()),
                response.downgrade().targetVersion(),
                String.valueOf(response.downgrade().enabled())
            };
        }
    }
}
