/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.v2;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Cluster;
import dev.quorate.api.model.MemberListResponse;
import dev.quorate.api.text.FailureText;
import dev.quorate.keys.v2.Content;
import dev.quorate.transport.http.route.Handler;
import dev.quorate.transport.http.route.HttpRequest;
import dev.quorate.transport.http.route.Page;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Serves {@code /new} as {@code discovery.etcd.io} does: reserves a registry for a new cluster and returns its URL. The
 * members register themselves there with requests for keys.
 *
 * <p>Source: etcd v3.4.23, {@code Documentation/dev-internal/discovery_protocol.md}. Thread-safe.
 */
final class DiscoveryHandler implements Handler {
    private static final String DIRECTORY = "/discovery/";
    private static final int TOKEN_BYTES = 16;
    private static final String SIZE = "size";
    private static final Bytes SIZE_DEFAULT = Bytes.utf8("3");
    private static final int BAD_REQUEST = 400;

    private final Users users;
    private final Cluster cluster;
    private final SecureRandom random = new SecureRandom();

    DiscoveryHandler(Users users, Cluster cluster) {
        this.users = users;
        this.cluster = cluster;
    }

    @Override
    public CompletableFuture<Page> handle(HttpRequest request) {
        String size;
        try {
            size = request.query()
                    .refuseSemicolons()
                    .firstValues(Set.of(SIZE))
                    .getOrDefault(SIZE, SIZE_DEFAULT)
                    .toUtf8();
        } catch (IllegalArgumentException e) {
            return CompletableFuture.completedFuture(Page.error(BAD_REQUEST, FailureText.of(e)));
        }
        if (!size.matches("[1-9][0-9]{0,3}")) {
            return CompletableFuture.completedFuture(Page.error(BAD_REQUEST, "size must be a number from 1 to 9999"));
        }
        byte[] token = new byte[TOKEN_BYTES];
        random.nextBytes(token);
        String registry = DIRECTORY + HexFormat.of().formatHex(token);
        Content content = Content.of(Bytes.utf8(size));
        return users.withKeys(request, keys -> keys.create(registry + "/_config/size", content))
                .thenCompose(created -> cluster.memberList(false))
                .thenApply(members -> Page.ok(
                        Page.TEXT,
                        scheme(members) + "://" + request.header("Host").orElse("localhost") + KeysHandler.PREFIX
                                + registry))
                .exceptionally(failure -> ErrorPages.of(EtcdException.causeOf(failure)));
    }

    /** Returns the scheme that this member advertises to clients. */
    private static String scheme(MemberListResponse members) {
        return members.members().stream()
                        .filter(member -> member.id() == members.header().memberId())
                        .flatMap(member -> member.clientUrls().stream())
                        .anyMatch(url -> url.startsWith("https:"))
                ? "https"
                : "http";
    }
}
