/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.doctor;

import dev.quorate.api.model.HashKvResponse;
import dev.quorate.api.model.Member;
import dev.quorate.api.model.StatusResponse;
import dev.quorate.security.CertificateExpiry;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The answers of one address. An answer that is missing has a harmless value, and its reason is in {@code gaps}.
 *
 * @param given whether the user has named the address, and not only a member list
 * @param silence why it does not serve clients; empty if it answers, even with a refusal
 * @param hash at a revision that is the same for all sources
 * @param lag entries that the leader had committed before this member was asked, and that it had not applied
 * @param stall why {@code /livez} fails
 */
// More than seven components: one for each question
record Source(
        String address,
        boolean given,
        String silence,
        @Nullable StatusResponse status,
        List<Member> members,
        @Nullable HashKvResponse hash,
        long lag,
        Samples metrics,
        String stall,
        List<Expiry> handshake,
        Map<Check, String> gaps) {
    static final String LATE = "no answer within --command-timeout";
    static final String FOREIGN = "it belongs to another cluster than the first endpoint that has answered";

    /** A certificate, with its times in seconds since 1970. */
    record Expiry(String name, long notAfter, long renewBy) {
        static Expiry of(X509Certificate certificate) {
            CertificateExpiry expiry = CertificateExpiry.of(certificate);
            String name = String.valueOf(certificate.getSubjectX500Principal());
            return new Expiry(
                    name, expiry.notAfter().getEpochSecond(), expiry.renewBy().getEpochSecond());
        }
    }

    /** Returns the id of the member, or 0. Metrics need no login, so they may be the only answer. */
    long id() {
        return status == null ? metrics.memberId() : status.header().memberId();
    }

    static String plain(String address) {
        return address.replaceAll("^https?://|/$", "");
    }
}
