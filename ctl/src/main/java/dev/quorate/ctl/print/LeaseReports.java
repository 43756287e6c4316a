/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.print;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.model.LeaseGrantResponse;
import dev.quorate.api.model.LeaseKeepAliveResponse;
import dev.quorate.api.model.LeaseLeasesResponse;
import dev.quorate.api.model.LeaseRevokeResponse;
import dev.quorate.api.model.LeaseTimeToLiveResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.ctl.io.Output;
import dev.quorate.ctl.text.Numbers;
import dev.quorate.ctl.text.Quoted;
import org.apiguardian.api.API;

/**
 * Reports of responses about leases. As in etcdctl, their protobuf format is only the header, except for a revocation.
 */
@API(status = API.Status.INTERNAL)
public final class LeaseReports {
    private LeaseReports() {}

    public static Report of(LeaseGrantResponse response) {
        return new LeaseReport(response.header()) {
            @Override
            void simple(Simple out) {
                out.line("lease " + Numbers.hex16(response.id()) + " granted with TTL(" + response.ttlSeconds() + "s)");
            }

            @Override
            void fields(Fields out) {
                out.header(response.header()).lease("ID", response.id()).line("TTL", response.ttlSeconds());
            }

            @Override
            void json(Json out, boolean hex) {
                out.open("{").headerFields(response.header());
                always(out, "ID", response.id());
                always(out, "TTL", response.ttlSeconds());
                out.name("Error").textValue("").close("}");
            }
        };
    }

    /** Returns the report of a revoked lease. */
    public static Report of(long id, LeaseRevokeResponse response) {
        return new HeaderReport(response.header(), "lease " + Numbers.hex16(id) + " revoked");
    }

    /** Returns the report of a renewed lease. */
    public static Report of(LeaseKeepAliveResponse response) {
        return new LeaseReport(response.header()) {
            @Override
            void simple(Simple out) {
                out.line("lease " + Numbers.hex16(response.id()) + " keepalived with TTL(" + response.ttlSeconds()
                        + ")");
            }

            @Override
            void fields(Fields out) {
                out.header(response.header()).lease("ID", response.id()).line("TTL", response.ttlSeconds());
            }

            @Override
            void json(Json out, boolean hex) {
                out.open("{").headerFields(response.header());
                always(out, "ID", response.id());
                always(out, "TTL", response.ttlSeconds());
                out.close("}");
            }
        };
    }

    /**
     * Returns the report of the remaining time of a lease.
     *
     * @param keys whether the user has asked for the keys of the lease
     */
    public static Report of(LeaseTimeToLiveResponse response, boolean keys) {
        return new TimeToLive(response, keys);
    }

    /** Returns the report of all leases. */
    public static Report of(LeaseLeasesResponse response) {
        return new LeaseReport(response.header()) {
            @Override
            void simple(Simple out) {
                out.line("found " + response.ids().size() + " leases");
                response.ids().forEach(id -> out.line(Numbers.hex16(id)));
            }

            @Override
            void fields(Fields out) {
                out.header(response.header());
                response.ids().forEach(id -> out.lease("ID", id));
            }

            @Override
            void json(Json out, boolean hex) {
                out.open("{").headerFields(response.header()).name("leases").open("[");
                for (long id : response.ids()) {
                    out.open("{");
                    always(out, "id", id);
                    out.close("}");
                }
                out.close("]").close("}");
            }
        };
    }

    private abstract static class LeaseReport extends Report {
        private final ResponseHeader header;

        LeaseReport(ResponseHeader header) {
            this.header = header;
        }

        @Override
        void protobuf(ProtoWriter out) {
            out.varint(1, header.clusterId())
                    .varint(2, header.memberId())
                    .varint(3, header.revision())
                    .varint(4, header.raftTerm());
        }
    }

    private static void always(Json out, String name, long number) {
        out.name(name).literal(Long.toString(number));
    }

    private static final class TimeToLive extends LeaseReport {
        private final LeaseTimeToLiveResponse response;
        private final boolean keys;

        TimeToLive(LeaseTimeToLiveResponse response, boolean keys) {
            super(response.header());
            this.response = response;
            this.keys = keys;
        }

        @Override
        void simple(Simple out) {
            String lease = "lease " + Numbers.hex16(response.id());
            if (response.grantedTtlSeconds() == 0 && response.ttlSeconds() == -1) {
                out.line(lease + " already expired");
                return;
            }
            Output text = out.out();
            text.print(lease + " granted with TTL(" + response.grantedTtlSeconds() + "s), remaining("
                    + response.ttlSeconds() + "s)");
            if (keys) {
                text.print(", attached keys([");
                String separator = "";
                for (Bytes key : response.keys()) {
                    text.print(separator).print(key);
                    separator = " ";
                }
                text.print("])");
            }
            text.print("\n");
        }

        @Override
        void fields(Fields out) {
            out.header(response.header())
                    .lease("ID", response.id())
                    .line("TTL", response.ttlSeconds())
                    .line("GrantedTTL", response.grantedTtlSeconds());
            response.keys().forEach(key -> out.line("Key", Quoted.of(key)));
        }

        @Override
        void json(Json out, boolean hex) {
            out.open("{").headerFields(response.header());
            always(out, "id", response.id());
            always(out, "ttl", response.ttlSeconds());
            always(out, "granted-ttl", response.grantedTtlSeconds());
            out.name("keys");
            if (response.keys().isEmpty()) {
                out.literal("null");
            } else {
                out.open("[");
                response.keys().forEach(out::bytesValue);
                out.close("]");
            }
            out.close("}");
        }
    }
}
