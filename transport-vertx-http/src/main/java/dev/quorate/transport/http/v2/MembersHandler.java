/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.v2;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Cluster;
import dev.quorate.api.inbound.Maintenance;
import dev.quorate.api.model.Member;
import dev.quorate.api.model.StatusResponse;
import dev.quorate.api.text.FailureText;
import dev.quorate.api.text.JsonWriter;
import dev.quorate.api.url.MemberUrl;
import dev.quorate.transport.http.route.Handler;
import dev.quorate.transport.http.route.HttpRequest;
import dev.quorate.transport.http.route.Page;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** Serves {@code /v2/members} and {@code /v2/machines}. Thread-safe. */
final class MembersHandler implements Handler {
    static final String PREFIX = "/v2/members";
    private static final List<String> METHODS = List.of("GET", "POST", "DELETE", "PUT");
    private static final int BODY_BYTES_MAX = 1 << 20;
    private static final int HEX = 16;
    private static final int OK = 200;
    private static final int CREATED = 201;
    private static final int NO_CONTENT = 204;
    private static final int BAD_REQUEST = 400;
    private static final int NOT_FOUND = 404;
    private static final int METHOD_NOT_ALLOWED = 405;
    private static final int CONFLICT = 409;
    private static final int GONE = 410;
    private static final int UNSUPPORTED_TYPE = 415;
    private static final int UNAVAILABLE = 503;

    private final Users users;
    private final Maintenance maintenance;

    MembersHandler(Users users, Maintenance maintenance) {
        this.users = users;
        this.maintenance = maintenance;
    }

    @Override
    public CompletableFuture<Page> handle(HttpRequest request) {
        if (!METHODS.contains(request.method())) {
            return CompletableFuture.completedFuture(notAllowed().with("Allow", String.join(",", METHODS)));
        }
        String rest = request.path().substring(PREFIX.length()).replaceFirst("^/", "");
        return maintenance
                .status()
                .thenCompose(status -> users.withServices(request, user -> serve(user.cluster(), rest, request, status))
                        .exceptionally(failure -> EtcdException.causeOf(failure) instanceof Refusal known
                                ? known.page()
                                : ErrorPages.of(EtcdException.causeOf(failure)))
                        .thenApply(page -> page.with(
                                "X-Etcd-Cluster-Id",
                                Long.toHexString(status.header().clusterId()))));
    }

    private static CompletableFuture<Page> serve(
            Cluster cluster, String rest, HttpRequest request, StatusResponse status) {
        return switch (request.method()) {
            case "GET" -> get(cluster, rest, status);
            case "POST" -> add(cluster, request);
            case "PUT" -> update(cluster, rest, request);
            default -> remove(cluster, rest);
        };
    }

    private static Page notAllowed() {
        return Page.error(METHOD_NOT_ALLOWED, "Method Not Allowed");
    }

    private static CompletableFuture<Page> get(Cluster cluster, String rest, StatusResponse status) {
        if (!rest.isEmpty() && !rest.equals("leader")) {
            throw new Refusal(NOT_FOUND, "Not found");
        }
        return members(cluster).thenApply(members -> {
            if (rest.isEmpty()) {
                return json(
                        OK,
                        members.stream()
                                .map(MembersHandler::json)
                                .collect(Collectors.joining(",", "{\"members\":[", "]}")));
            }
            return members.stream()
                    .filter(member -> member.id() == status.leader())
                    .findFirst()
                    .map(leader -> json(OK, json(leader)))
                    .orElseThrow(() -> new Refusal(UNAVAILABLE, "During election"));
        });
    }

    private static CompletableFuture<List<Member>> members(Cluster cluster) {
        return cluster.memberList(false)
                .thenApply(list -> list.members().stream()
                        .sorted(Comparator.comparing(Member::id, Long::compareUnsigned))
                        .toList());
    }

    /** Answers {@code /v2/machines}: all client URLs. */
    CompletableFuture<Page> machines(HttpRequest request) {
        if (!request.method().equals("GET") && !request.method().equals("HEAD")) {
            return CompletableFuture.completedFuture(notAllowed().with("Allow", "GET,HEAD"));
        }
        return users.withServices(request, user -> members(user.cluster()))
                .thenApply(members -> Page.ok(
                        Page.TEXT,
                        members.stream()
                                .flatMap(member -> member.clientUrls().stream())
                                .sorted()
                                .collect(Collectors.joining(", "))))
                .exceptionally(failure -> ErrorPages.of(EtcdException.causeOf(failure)));
    }

    private static CompletableFuture<Page> add(Cluster cluster, HttpRequest request) {
        return peerUrls(request)
                .thenCompose(urls -> cluster.memberAdd(urls, false))
                .thenApply(added -> json(CREATED, json(added.member())))
                .exceptionallyCompose(failure -> fail(failure, ""));
    }

    private static CompletableFuture<Page> update(Cluster cluster, String rest, HttpRequest request) {
        if (rest.isEmpty()) {
            return CompletableFuture.completedFuture(notAllowed());
        }
        long id = id(rest);
        return peerUrls(request)
                .thenCompose(urls -> cluster.memberUpdate(id, urls))
                .thenApply(done -> new Page(NO_CONTENT, Map.of(), Bytes.EMPTY))
                .exceptionallyCompose(failure -> fail(failure, Long.toHexString(id)));
    }

    private static CompletableFuture<Page> remove(Cluster cluster, String rest) {
        if (rest.isEmpty()) {
            return CompletableFuture.completedFuture(notAllowed());
        }
        long id = id(rest);
        return cluster.memberRemove(id)
                .thenApply(done -> new Page(NO_CONTENT, Map.of(), Bytes.EMPTY))
                .exceptionallyCompose(failure -> isUnknownMember(failure) && cluster.isRemoved(id)
                        ? CompletableFuture.failedFuture(
                                new Refusal(GONE, "Member permanently removed: " + Long.toHexString(id)))
                        : fail(failure, Long.toHexString(id)));
    }

    /** Converts the errors for which etcd has another status in this API. */
    private static CompletableFuture<Page> fail(Throwable failure, String id) {
        Throwable cause = EtcdException.causeOf(failure);
        if (isUnknownMember(cause)) {
            return CompletableFuture.failedFuture(new Refusal(NOT_FOUND, "No such member: " + id));
        }
        if (cause instanceof EtcdException known && known.is(EtcdError.PEER_URL_EXIST)) {
            return CompletableFuture.failedFuture(new Refusal(CONFLICT, "membership: peerURL exists"));
        }
        return CompletableFuture.failedFuture(cause);
    }

    private static boolean isUnknownMember(Throwable failure) {
        return EtcdException.causeOf(failure) instanceof EtcdException known && known.is(EtcdError.MEMBER_NOT_FOUND);
    }

    private static long id(String text) {
        try {
            return Long.parseUnsignedLong(text, HEX);
        } catch (NumberFormatException e) {
            throw new Refusal(NOT_FOUND, "No such member: " + text);
        }
    }

    private static CompletableFuture<List<String>> peerUrls(HttpRequest request) {
        String type = request.header("Content-Type").orElse("");
        String media = type.contains(";")
                ? type.substring(0, type.indexOf(';')).strip().toLowerCase(Locale.ROOT)
                : type;
        if (!media.equals("application/json")) {
            throw new Refusal(UNSUPPORTED_TYPE, "Bad Content-Type " + media + ", accept application/json");
        }
        return request.body().collect(BODY_BYTES_MAX).thenApply(body -> {
            try {
                List<String> urls = parse(body);
                if (urls.isEmpty()) {
                    throw new Refusal(BAD_REQUEST, "no valid URLs given");
                }
                return MemberUrl.list(urls).stream().map(MemberUrl::text).toList();
            } catch (IOException | IllegalArgumentException e) {
                throw new Refusal(BAD_REQUEST, FailureText.of(e));
            }
        });
    }

    /** Reads the list {@code peerURLs} of an object. */
    private static List<String> parse(Bytes body) throws IOException {
        List<String> urls = new ArrayList<>();
        try (JsonParser parser = JsonTree.JSON.createParser(body.sharedArray(), body.sharedOffset(), body.length())) {
            if (parser.nextToken() != JsonToken.START_OBJECT) {
                throw new IOException("unexpected end of JSON input");
            }
            while (parser.nextToken() == JsonToken.FIELD_NAME) {
                boolean wanted = parser.currentName().equalsIgnoreCase("peerURLs");
                if (parser.nextToken() == JsonToken.START_ARRAY && wanted) {
                    while (parser.nextToken() == JsonToken.VALUE_STRING) {
                        urls.add(parser.getText());
                    }
                } else {
                    parser.skipChildren();
                }
            }
        }
        return urls;
    }

    private static Page json(int status, String text) {
        return new Page(status, Map.of(Page.TYPE, "application/json"), Bytes.utf8(text + "\n"));
    }

    private static String json(Member member) {
        return "{\"id\":\"" + Long.toHexString(member.id()) + "\",\"name\":" + JsonWriter.quote(member.name())
                + ",\"peerURLs\":" + json(member.peerUrls()) + ",\"clientURLs\":" + json(member.clientUrls()) + "}";
    }

    private static String json(List<String> texts) {
        return texts.stream().map(JsonWriter::quote).collect(Collectors.joining(",", "[", "]"));
    }
}
