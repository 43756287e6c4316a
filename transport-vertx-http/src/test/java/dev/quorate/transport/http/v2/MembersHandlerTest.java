/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.v2;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Auth;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Cluster;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.model.AuthStatusResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.keys.v2.KeySpaceState;
import dev.quorate.transport.http.route.Body;
import dev.quorate.transport.http.route.HttpRequest;
import dev.quorate.transport.http.route.Page;
import dev.quorate.transport.http.route.Query;
import dev.quorate.transport.http.status.FakeServices;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** Status codes for members that do not exist. */
class MembersHandlerTest {
    private static final long REMOVED = 0x2a;

    private static <T> T fake(Class<T> type, Map<String, Function<Object[], Object>> answers) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) -> method.getName().equals("asStream")
                        ? proxy
                        : Objects.requireNonNull(answers.get(method.getName()), method.getName())
                                .apply(arguments)));
    }

    @Test
    void distinguishesRemovedFromUnknownMembers() {
        ResponseHeader header = new ResponseHeader(1, 1, 1, 1);
        Cluster cluster = fake(
                Cluster.class,
                Map.of(
                        "memberRemove", id -> CompletableFuture.failedFuture(EtcdError.MEMBER_NOT_FOUND.exception()),
                        "isRemoved", id -> id[0].equals(REMOVED)));
        Auth auth = fake(
                Auth.class,
                Map.of("status", none -> CompletableFuture.completedFuture(new AuthStatusResponse(header, false, 1))));
        Services services = fake(Services.class, Map.of("cluster", none -> cluster, "auth", none -> auth));
        MembersHandler handler = new MembersHandler(
                new Users(services, new KeySpaceState(() -> 0, new MemoryShare(1 << 30))),
                new FakeServices().services().maintenance());

        assertThat(remove(handler, "2a")).isEqualTo("410 {\"message\":\"Member permanently removed: 2a\"}");
        assertThat(remove(handler, "2b")).isEqualTo("404 {\"message\":\"No such member: 2b\"}");
    }

    private static String remove(MembersHandler handler, String id) {
        Body empty = new Body() {
            @Override
            public CompletableFuture<Bytes> next() {
                return CompletableFuture.completedFuture(Bytes.EMPTY);
            }

            @Override
            public void close() {}
        };
        Page page = handler.handle(new HttpRequest(
                        "DELETE",
                        "/v2/members/" + id,
                        Query.EMPTY,
                        Map.of(),
                        empty,
                        Caller.client("", "", "client"),
                        new CompletableFuture<>()))
                .join();
        return page.status() + " " + page.body().toUtf8();
    }
}
