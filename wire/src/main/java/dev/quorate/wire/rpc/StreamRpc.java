/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.wire.rpc;

import org.apiguardian.api.API;

/**
 * Streaming RPC that each transport serves with code of its own, because it depends on the flow control of the
 * connection. Learners refuse it.
 *
 * @param name full gRPC name
 * @param kind kind of the RPC
 */
@API(status = API.Status.INTERNAL)
public record StreamRpc(String name, Kind kind) implements Rpc {
    @Override
    public boolean servedByLearners() {
        return false;
    }
}
