/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.replication;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.text.FailureText;
import dev.quorate.raft.spi.PeerCallNames;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apiguardian.api.API;

/**
 * Error texts between members, where they differ from those for clients. Peer transports derive the status code of a
 * response from them. Source: etcd v3.7.1, {@code server/etcdserver/api/membership/errors.go},
 * {@code server/etcdserver/errors/errors.go}, {@code server/lease/leasehttp/http.go}.
 */
@API(status = API.Status.INTERNAL)
public final class PeerErrorMessages {
    public static final String ID_NOT_FOUND = "membership: ID not found";
    public static final String LEASE_NOT_FOUND = "lease not found";

    private static final String APPLY_TIMEOUT = "waiting for node to catch up its applied index has timed out";

    private static final Map<EtcdError, String> MESSAGES = Map.of(
            EtcdError.MEMBER_NOT_FOUND, ID_NOT_FOUND,
            EtcdError.MEMBER_NOT_LEARNER, "membership: can only promote a learner member",
            EtcdError.LEASE_NOT_FOUND, LEASE_NOT_FOUND,
            EtcdError.TIMEOUT_WAIT_APPLIED_INDEX, APPLY_TIMEOUT,
            EtcdError.LEADER_CHANGED, "not a primary lessor",
            EtcdError.COMPACTED, "mvcc: required revision has been compacted",
            EtcdError.FUTURE_REV, "mvcc: required revision is a future revision");

    /** Final errors of a promotion: after them, the request is not retried. */
    private static final List<EtcdError> FINAL_PROMOTION_ERRORS =
            List.of(EtcdError.LEARNER_NOT_READY, EtcdError.MEMBER_NOT_FOUND, EtcdError.MEMBER_NOT_LEARNER);

    /** Errors of a caller that may not promote. They are final too. */
    private static final List<EtcdError> DENIALS = List.of(
            EtcdError.USER_EMPTY, EtcdError.USER_NOT_FOUND, EtcdError.PERMISSION_DENIED, EtcdError.INVALID_AUTH_TOKEN);

    private PeerErrorMessages() {}

    /** Returns the error text for another member. */
    public static String messageOf(EtcdException failure) {
        for (Map.Entry<EtcdError, String> text : MESSAGES.entrySet()) {
            if (failure.is(text.getKey())) {
                return text.getValue();
            }
        }
        return FailureText.of(failure);
    }

    /** Returns the error text for a member whose promotion has failed. */
    public static String promotionMessageOf(EtcdException failure) {
        return (DENIALS.stream().anyMatch(failure::is) ? PeerCallNames.PROMOTION_DENIED : "") + messageOf(failure);
    }

    /** Returns the final error of a promotion by the text of the leader's response; empty if it may be retried. */
    public static Optional<EtcdException> finalPromotionError(String text) {
        return Stream.concat(FINAL_PROMOTION_ERRORS.stream(), DENIALS.stream())
                .filter(error -> text.contains(MESSAGES.getOrDefault(error, error.text())))
                .findFirst()
                .map(EtcdError::exception);
    }
}
