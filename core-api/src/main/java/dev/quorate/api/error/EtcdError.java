/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.error;

import org.apiguardian.api.API;

/**
 * Errors that clients recognise by status code and exact text.
 *
 * <p>Clients compare both, so neither may change. The code is the one on the wire. In two cases it differs from what
 * the name suggests: etcd 3.7 sends {@link #MEMBER_NOT_ENOUGH_STARTED} and {@link #REQUEST_TOO_MANY_REQUESTS} with
 * {@link StatusCode#UNKNOWN}.
 *
 * <p>Source: etcd v3.7.1, {@code api/v3rpc/rpctypes/error.go} and {@code server/etcdserver/api/v3rpc/util.go}.
 */
@API(status = API.Status.STABLE)
public enum EtcdError {
    /** The key of a request, or of a compare or operation in a transaction, is empty. */
    EMPTY_KEY(StatusCode.INVALID_ARGUMENT, "etcdserver: key is not provided"),
    /**
     * A put with {@code ignore_value} or {@code ignore_lease} names a missing key, or an operation of a transaction has
     * no request. The code is {@code InvalidArgument}, not {@code NotFound}.
     */
    KEY_NOT_FOUND(StatusCode.INVALID_ARGUMENT, "etcdserver: key not found"),
    /** A put has both a value and {@code ignore_value}. */
    VALUE_PROVIDED(StatusCode.INVALID_ARGUMENT, "etcdserver: value is provided"),
    /** A put has both a lease and {@code ignore_lease}. */
    LEASE_PROVIDED(StatusCode.INVALID_ARGUMENT, "etcdserver: lease is provided"),
    /**
     * A transaction has more compares or operations than {@code --max-txn-ops} allows. Nested transactions count too.
     */
    TOO_MANY_OPS(StatusCode.INVALID_ARGUMENT, "etcdserver: too many operations in txn request"),
    /** One branch of a transaction puts a key twice, or both puts and deletes it. */
    DUPLICATE_KEY(StatusCode.INVALID_ARGUMENT, "etcdserver: duplicate key given in txn request"),
    /** The metadata {@code client-api-version} is not valid UTF-8. Since etcd 3.6. */
    INVALID_CLIENT_API_VERSION(StatusCode.INVALID_ARGUMENT, "etcdserver: invalid client api version"),
    /** The sort order or sort target of a range is unknown. Since etcd 3.6. */
    INVALID_SORT_OPTION(StatusCode.INVALID_ARGUMENT, "etcdserver: invalid sort option"),
    /** The requested revision is compacted. Also the cancel reason of a watcher with a negative start revision. */
    COMPACTED(StatusCode.OUT_OF_RANGE, "etcdserver: mvcc: required revision has been compacted"),
    /** The requested revision is greater than the current revision. */
    FUTURE_REV(StatusCode.OUT_OF_RANGE, "etcdserver: mvcc: required revision is a future revision"),
    /** A put, a lease grant or a transaction with puts exceeds the quota, or the alarm {@code NOSPACE} is active. */
    NO_SPACE(StatusCode.RESOURCE_EXHAUSTED, "etcdserver: mvcc: database space exceeded"),
    /**
     * A put or a revocation names an unknown lease. Keep-alive and time-to-live requests respond with a TTL of 0 and -1
     * instead.
     */
    LEASE_NOT_FOUND(StatusCode.NOT_FOUND, "etcdserver: requested lease not found"),
    /** The requested lease id is in use. */
    LEASE_EXIST(StatusCode.FAILED_PRECONDITION, "etcdserver: lease already exists"),
    /** The requested TTL exceeds 9,000,000,000 seconds. */
    LEASE_TTL_TOO_LARGE(StatusCode.OUT_OF_RANGE, "etcdserver: too large lease TTL"),
    /** The watch stream was cancelled. */
    WATCH_CANCELED(StatusCode.CANCELED, "etcdserver: watch canceled"),
    /** The id of a new member is already in the cluster. */
    MEMBER_EXIST(StatusCode.FAILED_PRECONDITION, "etcdserver: member ID already exist"),
    /** Another member uses one of the peer URLs. */
    PEER_URL_EXIST(StatusCode.FAILED_PRECONDITION, "etcdserver: Peer URLs already exists"),
    /**
     * A membership change would leave fewer started members than a quorum. Sent with code {@code Unknown}, because etcd
     * maps it to the error object of its client.
     */
    MEMBER_NOT_ENOUGH_STARTED(
            StatusCode.UNKNOWN, "etcdserver: re-configuration failed due to not enough started members"),
    /** The peer URLs of a new member are missing or malformed. */
    MEMBER_BAD_URLS(StatusCode.INVALID_ARGUMENT, "etcdserver: given member URLs are invalid"),
    /** The member is unknown or was removed. */
    MEMBER_NOT_FOUND(StatusCode.NOT_FOUND, "etcdserver: member not found"),
    /** The member to promote is already a voter. */
    MEMBER_NOT_LEARNER(StatusCode.FAILED_PRECONDITION, "etcdserver: can only promote a learner member"),
    /** The learner to promote has less than 90% of the leader's log, or the leader does not know its progress. */
    LEARNER_NOT_READY(
            StatusCode.FAILED_PRECONDITION,
            "etcdserver: can only promote a learner member which is in sync with leader"),
    /** The cluster already has as many learners as {@code --max-learners} allows. */
    TOO_MANY_LEARNERS(StatusCode.FAILED_PRECONDITION, "etcdserver: too many learner members in cluster"),
    /**
     * The receiver belongs to another cluster. Only for calls between members and checks in clients; the client API
     * does not return it.
     */
    CLUSTER_ID_MISMATCH(StatusCode.FAILED_PRECONDITION, "etcdserver: cluster ID mismatch"),
    /** The encoded log entry of a request exceeds {@code --max-request-bytes}. */
    REQUEST_TOO_LARGE(StatusCode.INVALID_ARGUMENT, "etcdserver: request is too large"),
    /**
     * More than 5,000 committed entries are not applied yet; 10,000 for a lease revocation with priority. Sent with
     * code {@code Unknown}, for the same reason as {@link #MEMBER_NOT_ENOUGH_STARTED}.
     */
    REQUEST_TOO_MANY_REQUESTS(StatusCode.UNKNOWN, "etcdserver: too many requests"),
    /** Authentication cannot be enabled, because the user {@code root} does not exist. */
    ROOT_USER_NOT_EXIST(StatusCode.FAILED_PRECONDITION, "etcdserver: root user does not exist"),
    /** Authentication cannot be enabled, because the user {@code root} lacks the role {@code root}. */
    ROOT_ROLE_NOT_EXIST(StatusCode.FAILED_PRECONDITION, "etcdserver: root user does not have root role"),
    /** A user with this name exists. */
    USER_ALREADY_EXIST(StatusCode.FAILED_PRECONDITION, "etcdserver: user name already exists"),
    /**
     * The name of a new user is empty, or a request has no user while authentication is enabled. Also a cancel reason
     * of watchers.
     */
    USER_EMPTY(StatusCode.INVALID_ARGUMENT, "etcdserver: user name is empty"),
    /** The user does not exist. Also returned if an administrative request has the token of a deleted user. */
    USER_NOT_FOUND(StatusCode.FAILED_PRECONDITION, "etcdserver: user name not found"),
    /** A role with this name exists. */
    ROLE_ALREADY_EXIST(StatusCode.FAILED_PRECONDITION, "etcdserver: role name already exists"),
    /** The role does not exist. The role {@code root} can be granted even then. */
    ROLE_NOT_FOUND(StatusCode.FAILED_PRECONDITION, "etcdserver: role name not found"),
    /** The name of a new role is empty. */
    ROLE_EMPTY(StatusCode.INVALID_ARGUMENT, "etcdserver: role name is empty"),
    /** The user of a login is unknown, or the password is wrong. */
    AUTH_FAILED(StatusCode.INVALID_ARGUMENT, "etcdserver: authentication failed, invalid user ID or password"),
    /** The request to grant a permission contains no permission. */
    PERMISSION_NOT_GIVEN(StatusCode.INVALID_ARGUMENT, "etcdserver: permission not given"),
    /** The user lacks the permission for a key range, or the role {@code root} for an administrative request. */
    PERMISSION_DENIED(StatusCode.PERMISSION_DENIED, "etcdserver: permission denied"),
    /** The user does not have the role that is to be revoked. */
    ROLE_NOT_GRANTED(StatusCode.FAILED_PRECONDITION, "etcdserver: role is not granted to the user"),
    /** The role does not have the permission that is to be revoked. */
    PERMISSION_NOT_GRANTED(StatusCode.FAILED_PRECONDITION, "etcdserver: permission is not granted to the role"),
    /** A client logs in, or uses a token, while authentication is disabled. */
    AUTH_NOT_ENABLED(StatusCode.FAILED_PRECONDITION, "etcdserver: authentication is not enabled"),
    /** The token is unknown, expired or malformed. A restart invalidates the simple tokens of a member. */
    INVALID_AUTH_TOKEN(StatusCode.UNAUTHENTICATED, "etcdserver: invalid auth token"),
    /**
     * A request would delete the user or role {@code root}, or revoke that role from that user, while authentication is
     * enabled. Since etcd 3.6 also for a permission with an empty key or an invalid range.
     */
    INVALID_AUTH_MGMT(StatusCode.INVALID_ARGUMENT, "etcdserver: invalid auth management"),
    /** Users, roles or permissions have changed since the caller was authenticated. */
    AUTH_OLD_REVISION(StatusCode.INVALID_ARGUMENT, "etcdserver: revision of auth store is old"),
    /**
     * The member knows no leader, and the call requires one or has timed out waiting for one. Streams that require a
     * leader end with this error after three election timeouts.
     */
    NO_LEADER(StatusCode.UNAVAILABLE, "etcdserver: no leader"),
    /** A request that only the leader can execute, such as a leadership transfer, was sent to a follower. */
    NOT_LEADER(StatusCode.FAILED_PRECONDITION, "etcdserver: not leader"),
    /** The leader changed while the request waited for a read index or looked up the TTL of a lease. */
    LEADER_CHANGED(StatusCode.UNAVAILABLE, "etcdserver: leader changed"),
    /** The cluster has not decided on a version of at least 3.0. Up to etcd 3.5 the code is {@code Unavailable}. */
    NOT_CAPABLE(StatusCode.FAILED_PRECONDITION, "etcdserver: not capable"),
    /** The member is shutting down. */
    STOPPED(StatusCode.UNAVAILABLE, "etcdserver: server stopped"),
    /**
     * A proposal, a read index request or a forwarded lease call exceeded the request timeout, 7 seconds by default.
     */
    TIMEOUT(StatusCode.UNAVAILABLE, "etcdserver: request timed out"),
    /** A proposal timed out, and the leader was lost meanwhile. */
    TIMEOUT_DUE_TO_LEADER_FAIL(
            StatusCode.UNAVAILABLE, "etcdserver: request timed out, possibly due to previous leader failure"),
    /** A proposal timed out, and the member is not connected to a quorum or to the leader. */
    TIMEOUT_DUE_TO_CONNECTION_LOST(
            StatusCode.UNAVAILABLE, "etcdserver: request timed out, possibly due to connection lost"),
    /** A lease request waited for more than a second for the leader to apply committed entries. */
    TIMEOUT_WAIT_APPLIED_INDEX(
            StatusCode.UNAVAILABLE, "etcdserver: request timed out, waiting for the applied index took too long"),
    /** A membership change is rejected, because the member has not been connected to enough peers for five seconds. */
    UNHEALTHY(StatusCode.UNAVAILABLE, "etcdserver: unhealthy cluster"),
    /**
     * The alarm {@code CORRUPT} is active. It rejects writes, compactions, and grants and revocations of leases. Reads
     * are still served.
     */
    CORRUPT(StatusCode.DATA_LOSS, "etcdserver: corrupt cluster"),
    /**
     * A learner serves only status requests, serializable ranges and snapshots. Up to etcd 3.5 the code is
     * {@code Unavailable}.
     */
    NOT_SUPPORTED_FOR_LEARNER(StatusCode.FAILED_PRECONDITION, "etcdserver: rpc not supported for learner"),
    /** The target of a leadership transfer is unknown or a learner. */
    BAD_LEADER_TRANSFEREE(StatusCode.FAILED_PRECONDITION, "etcdserver: bad leader transferee"),
    /** The target version of a downgrade is malformed. */
    WRONG_DOWNGRADE_VERSION_FORMAT(StatusCode.INVALID_ARGUMENT, "etcdserver: wrong downgrade target version format"),
    /** The target of a downgrade is not the minor version before the cluster version. */
    INVALID_DOWNGRADE_TARGET_VERSION(StatusCode.INVALID_ARGUMENT, "etcdserver: invalid downgrade target version"),
    /** A downgrade was requested while the cluster version is unknown. In etcd 3.5 the code is {@code Unavailable}. */
    CLUSTER_VERSION_UNAVAILABLE(
            StatusCode.FAILED_PRECONDITION, "etcdserver: cluster version not found during downgrade"),
    /** A downgrade is already in progress. */
    DOWNGRADE_IN_PROCESS(StatusCode.FAILED_PRECONDITION, "etcdserver: cluster has a downgrade job in progress"),
    /** There is no downgrade to cancel. Only etcd 3.5 returns this; later versions log it and report success. */
    NO_INFLIGHT_DOWNGRADE(StatusCode.FAILED_PRECONDITION, "etcdserver: no inflight downgrade job"),
    /**
     * The server stopped waiting for a proposal or a lease renewal. A cancellation by the client has the text "context
     * canceled" instead.
     */
    CANCELED(StatusCode.CANCELED, "etcdserver: request canceled"),
    /** Defined by etcd but not sent. An expired deadline has the text "context deadline exceeded" instead. */
    DEADLINE_EXCEEDED(StatusCode.DEADLINE_EXCEEDED, "etcdserver: context deadline exceeded"),
    /** A user without a password tries to log in, or the hash in a password change is malformed. */
    NO_PASSWORD_USER(StatusCode.UNKNOWN, "auth: authentication failed, password was given for no password user"),
    /** The member cannot sign a token, because it has only the public key. */
    TOKEN_VERIFY_ONLY(StatusCode.UNKNOWN, "auth: token signing attempted with verify-only key"),
    /** A lease was to be renewed on a member that cannot confirm its leadership. */
    NOT_PRIMARY_LESSOR(StatusCode.UNKNOWN, "not a primary lessor"),
    /** A leadership transfer did not finish within an election timeout. */
    TIMEOUT_LEADER_TRANSFER(StatusCode.UNKNOWN, "etcdserver: request timed out, leader transfer took too long"),
    /** The action of a downgrade request is unknown. */
    UNKNOWN_METHOD(StatusCode.UNKNOWN, "etcdserver: unknown method"),
    /** Raft dropped the proposal, because there is no leader or leadership is being transferred. */
    PROPOSAL_DROPPED(StatusCode.UNKNOWN, "raft proposal dropped"),
    /** The password is longer than 72 bytes. */
    PASSWORD_TOO_LONG(StatusCode.UNKNOWN, "bcrypt: password length exceeds 72 bytes"),
    /** A range stream was requested with a sort order. Since etcd 3.7. */
    STREAM_SORT_UNSUPPORTED(StatusCode.UNIMPLEMENTED, "RangeStream does not support custom sort orders"),
    /** A range stream was requested with revision bounds. Since etcd 3.7. */
    STREAM_FILTER_UNSUPPORTED(StatusCode.UNIMPLEMENTED, "RangeStream does not support revision filters"),
    /** The lease of a lock request expired while the request waited. */
    MUTEX_SESSION_EXPIRED(StatusCode.UNKNOWN, "mutex: session is expired"),
    /** The election has no leader. */
    ELECTION_NO_LEADER(StatusCode.UNKNOWN, "election: no leader"),
    /** The caller proclaims a value but does not lead the election. */
    ELECTION_NOT_LEADER(StatusCode.UNKNOWN, "election: not leader"),
    /** A request to proclaim or resign contains no leader key. */
    ELECTION_LEADER_MISSING(StatusCode.UNKNOWN, "\"leader\" field must be provided"),
    /** The client has cancelled a unary call. */
    CONTEXT_CANCELED(StatusCode.CANCELED, "context canceled"),
    /** The deadline of the client has passed. */
    CONTEXT_DEADLINE_EXCEEDED(StatusCode.DEADLINE_EXCEEDED, "context deadline exceeded"),
    /**
     * A lock request or a campaign names an unknown lease. Same text as {@link #LEASE_NOT_FOUND}, but without its code.
     */
    LOCK_LEASE_NOT_FOUND(StatusCode.UNKNOWN, "etcdserver: requested lease not found");

    private final StatusCode code;
    private final String text;

    EtcdError(StatusCode code, String text) {
        this.code = code;
        this.text = text;
    }

    /** Returns the status code. */
    public StatusCode code() {
        return code;
    }

    /** Returns the exact text that clients receive. */
    public String text() {
        return text;
    }

    /**
     * Returns an exception for this error.
     *
     * @return an exception without stack trace
     */
    public EtcdException exception() {
        return new EtcdException(this);
    }
}
