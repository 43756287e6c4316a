/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.doctor;

import dev.quorate.api.model.Member;
import dev.quorate.api.model.StatusResponse;
import dev.quorate.api.problem.Blame;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.security.CertificateExpiry;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The answers of one address. A missing answer is null, empty or 0, and {@code gaps} has the reason for each check that
 * needs that answer.
 *
 * @param given true if the user has named the address; false if it comes from a member list
 * @param silence why the address does not answer gRPC calls; empty if it answers, even with an error
 * @param hash the hash of the member's keys, at a revision that is the same for all members
 * @param lag the number of entries that the leader had committed, but this member had not yet applied
 * @param stall why {@code /livez} fails
 * @param revision the member's revision after a linearizable read, which began after all members had reported their
 *     revisions; 0 if unknown
 * @param list the problems that the member has reported; null if it does not serve {@code /problems}
 */
// More than seven components: one for each question
record Source(
        String address,
        boolean given,
        String silence,
        @Nullable StatusResponse status,
        List<Member> members,
        Blame.@Nullable Hash hash,
        long lag,
        Samples metrics,
        String stall,
        List<Expiry> handshake,
        Map<Check, String> gaps,
        long revision,
        @Nullable List<Problem> list) {
    static final String LATE = "no answer within --command-timeout";
    static final String HURRIED = "too little time for a read within --command-timeout";
    static final String FOREIGN = "it belongs to another cluster";
    static final String PROXY = "it is a gRPC proxy, which hides the members";

    /** The name of a certificate, with the times at which it should be renewed and at which it expires. */
    record Expiry(String name, CertificateExpiry times) {
        static Expiry of(X509Certificate certificate) {
            return new Expiry(String.valueOf(certificate.getSubjectX500Principal()), CertificateExpiry.of(certificate));
        }

        Instant notAfter() {
            return times.notAfter();
        }

        Stream<Problem> problem(Instant now) {
            return now.isAfter(times.renewBy()) ? Stream.of(times.problem(name, now)) : Stream.empty();
        }
    }

    /** Returns a source for the same address that has no answers, and is marked as belonging to another cluster. */
    Source asForeign() {
        return new Source(
                address,
                given,
                "",
                null,
                List.of(),
                null,
                0,
                Samples.parse(""),
                "",
                List.of(),
                new EnumMap<>(Map.of(Check.VERSIONS, FOREIGN)),
                0,
                null);
    }

    /** Returns whether the member has completed a linearizable read, which proves that it is part of a quorum. */
    boolean reads() {
        return status != null && status.leader() != 0 && !gaps.containsKey(Check.QUORUM);
    }

    /** Returns whether the member says that it has no leader. A late read proves nothing: this side may be slow. */
    boolean lacksQuorum() {
        return (status != null && status.leader() == 0) || (!reads() && metrics.value("etcd_server_has_leader") == 0);
    }

    /** Returns whether the member's log is in a database. */
    boolean isInstance() {
        String kind = metrics.label("quorate_log_info", "kind");
        return kind.isEmpty() ? looksLikeInstance() : kind.equals("database");
    }

    /** The fallback for unreachable metrics. A proxy has no peer URLs either, but its ID is 0. */
    private boolean looksLikeInstance() {
        return (list != null && list.stream().anyMatch(one -> Check.of(one) == Check.DATABASE))
                || (metrics.all().isEmpty()
                        && !members.isEmpty()
                        && members.stream()
                                .allMatch(one -> one.id() != 0 && one.peerUrls().isEmpty()));
    }

    /** Returns whether the address speaks HTTP, but not gRPC. */
    boolean isMetricsPort() {
        return list != null && !silence.isEmpty() && !silence.equals(LATE);
    }

    /** Returns whether an instance serves its problems, while its calls wait for the database, as in a reload. */
    boolean awaitsDatabase() {
        return silence.equals(LATE) && list != null && isInstance() && (lacksQuorum() || namesFault());
    }

    boolean lists(long id) {
        return members.stream().anyMatch(member -> member.id() == id);
    }

    boolean namesFault() {
        return list != null && ProblemCode.databaseFault(list).isPresent();
    }

    /**
     * Returns the member id, or 0 if it is unknown. Without a status, the id comes from the metrics, which need no
     * login.
     */
    long id() {
        return status == null ? metrics.memberId() : status.header().memberId();
    }

    long leader() {
        return status == null ? 0 : status.leader();
    }

    static String plain(String address) {
        return address.replaceAll("^https?://|/$", "");
    }
}
