/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.wire.rpc;

import dev.quorate.api.inbound.Services;
import dev.quorate.api.memory.ResponseMemory;
import java.util.concurrent.CompletableFuture;
import org.apiguardian.api.API;

/** Call of the service that answers an RPC. */
@FunctionalInterface
@API(status = API.Status.INTERNAL)
public interface ServiceCall<Q, A> {
    /** Calls the service. A method whose response can be large passes the reservation of the call on. */
    CompletableFuture<A> apply(Services services, Q request, ResponseMemory memory);
}
