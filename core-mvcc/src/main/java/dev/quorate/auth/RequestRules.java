/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.auth;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.EmptyOp;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.lease.Lessor;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Permissions that requests on keys and leases need. Thread-safe.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdserver/apply/auth.go}.
 */
@API(status = API.Status.INTERNAL)
public final class RequestRules {
    private final Lessor leases;

    public RequestRules(Lessor leases) {
        this.leases = leases;
    }

    /**
     * Checks the permissions for a request on keys. A transaction needs those of all its operations, also of those that
     * it will not execute.
     *
     * @throws dev.quorate.api.error.EtcdException if the caller lacks a permission
     */
    public void require(AuthState auth, Identity caller, RequestOp request) {
        switch (request) {
            case RangeRequest range -> auth.requirePermission(caller, range.range(), false);
            case PutRequest put -> {
                KeyRange key = KeyRange.single(put.key());
                auth.requirePermission(caller, key, true);
                requireKeysOf(auth, caller, put.lease());
                if (put.prevKv()) {
                    auth.requirePermission(caller, key, false);
                }
            }
            case DeleteRangeRequest delete -> {
                auth.requirePermission(caller, delete.range(), true);
                if (delete.prevKv()) {
                    auth.requirePermission(caller, delete.range(), false);
                }
            }
            case TxnRequest txn -> {
                for (Compare compare : txn.compares()) {
                    auth.requirePermission(caller, compare.range(), false);
                }
                requireAll(auth, caller, txn.success());
                requireAll(auth, caller, txn.failure());
            }
            case EmptyOp _ -> {}
        }
    }

    private void requireAll(AuthState auth, Identity caller, List<RequestOp> requests) {
        requests.forEach(request -> require(auth, caller, request));
    }

    /**
     * Requires write permission for all keys of a lease: revoking the lease deletes them. As in etcd, attaching a key
     * to the lease requires the same.
     *
     * @throws dev.quorate.api.error.EtcdException if the caller lacks a permission
     */
    public void requireKeysOf(AuthState auth, Identity caller, long leaseId) {
        requireKeys(auth, caller, leases.keysOf(leaseId), true);
    }

    /** Requires a permission for each of several keys. */
    public static void requireKeys(AuthState auth, Identity caller, List<Bytes> keys, boolean write) {
        if (!auth.isAdmin(caller)) {
            keys.forEach(key -> auth.requirePermission(caller, KeyRange.single(key), write));
        }
    }
}
