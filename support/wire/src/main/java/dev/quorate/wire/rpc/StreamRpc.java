/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.wire.rpc;

import dev.quorate.api.rpc.Method;
import org.apiguardian.api.API;

/**
 * Streaming RPC that each transport serves with code of its own, because it depends on the flow control of the
 * connection. Learners refuse it.
 */
@API(status = API.Status.INTERNAL)
public record StreamRpc(Method<?, ?> method) implements Rpc {}
