/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.rpc;

import static dev.quorate.api.rpc.Method.IDEMPOTENT;

import dev.quorate.api.message.WatchMessages;
import dev.quorate.api.model.WatchRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.rpc.Method.Codec;
import org.apiguardian.api.API;

/** The RPCs of {@code etcdserverpb.Watch}. */
@API(status = API.Status.INTERNAL)
public final class WatchMethods {

    public static final Method<WatchRequest, WatchResponse> WATCH = Method.bidiStream(
            "etcdserverpb.Watch/Watch",
            "/v3/watch",
            IDEMPOTENT,
            new Codec<>(WatchMessages::request, WatchMessages::write),
            new Codec<>(WatchMessages::response, WatchMessages::write));

    private WatchMethods() {}
}
