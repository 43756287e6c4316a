/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.overload;

import static dev.quorate.tests.overload.Request.compressedGrpc;
import static dev.quorate.tests.overload.Request.gateway;
import static dev.quorate.tests.overload.Request.grpc;
import static dev.quorate.tests.overload.Request.v2Get;
import static dev.quorate.tests.overload.Request.v2Put;

import com.google.protobuf.ByteString;
import dev.quorate.tests.overload.Group.Proof;
import dev.quorate.tests.overload.Group.Reading;
import dev.quorate.wire.etcdserverpb.AuthUserGetRequest;
import dev.quorate.wire.etcdserverpb.PutRequest;
import dev.quorate.wire.etcdserverpb.RangeRequest;
import dev.quorate.wire.etcdserverpb.WatchCreateRequest;
import dev.quorate.wire.etcdserverpb.WatchRequest;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Locale;

/** Loads of the test. Each asks for more memory than the heap has, unless the server limits it. */
enum Load {
    SLOW_READERS,
    WATCHES,
    RANGES,
    UNFINISHED,
    COMPRESSED,
    LONG_NAMES,
    STALLED_LOG,
    STALLED_STORE,
    CONNECTIONS;

    private static final int MB = 1_000_000;
    private static final String LONG = "n".repeat(900_000);

    /** Returns the name for {@code --load}. */
    String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    boolean readsLargeRange() {
        return this == SLOW_READERS || this == RANGES;
    }

    /** Returns new groups of clients. */
    List<Group> groups(Data data) {
        return switch (this) {
            case SLOW_READERS -> slowReaders();
            case WATCHES -> watches(data.historyRevision(), data.nextRevision());
            case RANGES -> ranges(data.largeBytes());
            case UNFINISHED -> unfinished();
            case COMPRESSED -> compressed();
            case LONG_NAMES -> longNames();
            case STALLED_LOG, STALLED_STORE -> largeWrites(data.hasRoomForWrites());
            case CONNECTIONS -> connections();
        };
    }

    private static List<Group> slowReaders() {
        return List.of(
                new Group("slow large range", 10, grpc("KV/Range", range(Data.LARGE))).reading(Reading.SLOW),
                new Group("slow range of 4 MB", 50, grpc("KV/Range", range(Data.HISTORY))).reading(Reading.SLOW),
                new Group("unread get of 1 MB", 10, grpc("KV/Range", get(Data.LARGE + 0)))
                        .streams(30)
                        .reading(Reading.STOPPED),
                new Group("slow large range", 10, gatewayRange(Data.LARGE)).reading(Reading.SLOW),
                new Group("slow range of 4 MB", 50, gatewayRange(Data.HISTORY)).reading(Reading.SLOW),
                new Group("slow listing of 4 MB", 50, v2Get(Data.V2_DIRECTORY)).reading(Reading.SLOW));
    }

    private static List<Group> watches(long revision, long next) {
        String past = "{'create_request':{%s,'start_revision':%d}}".formatted(jsonRange(Data.HISTORY), revision);
        String live = "{'create_request':{%s,'start_revision':%d}}".formatted(jsonRange(Data.LIVE), next);
        String v2 = Data.V2_DIRECTORY + "?wait=true&recursive=true&stream=true&waitIndex=" + revision;
        return List.of(
                new Group("unread watch of the past", 20, watch(Data.HISTORY, revision))
                        .streams(45)
                        .reading(Reading.STOPPED),
                new Group("unread watch", 10, watch(Data.LIVE, next))
                        .streams(45)
                        .reading(Reading.STOPPED),
                new Group("unread watch of the past", 50, gateway("watch", past)).reading(Reading.STOPPED),
                new Group("unread watch", 50, gateway("watch", live)).reading(Reading.STOPPED),
                new Group("unread watch of the past", 50, v2Get(v2)).reading(Reading.STOPPED),
                new Group("put of a watched key", 4, grpc("KV/Put", put(Data.LIVE + 0, 32_000, 0)))
                        .proof(Proof.REPEATED)
                        .repeat(16, 0));
    }

    private static List<Group> ranges(long bytes) {
        return List.of(
                new Group("large range", 4, grpc("KV/Range", range(Data.LARGE)))
                        .expectBytes(bytes)
                        .repeat(20, 2000),
                new Group("large range", 2, gatewayRange(Data.LARGE))
                        .expectBytes(bytes * 4 / 3)
                        .repeat(20, 2000),
                new Group("listing of 4 MB", 20, v2Get(Data.V2_DIRECTORY))
                        .expectBytes(Data.HISTORY_BYTES)
                        .repeat(20, 2000));
    }

    private static List<Group> unfinished() {
        Request longCall = grpc("KV/Range", get("k"), "padding", LONG);
        return List.of(
                unfinished("put", 20, grpc("KV/Put", put("k", MB, 0)).withoutLastByte())
                        .streams(15),
                unfinished("headers", 100, longCall.withoutEndOfHeaders()),
                unfinished("put", 100, gatewayPut("k", 0).withoutLastByte()),
                unfinished(
                        "headers",
                        100,
                        gateway("kv/range", "{}", "Padding: " + LONG).withoutEndOfHeaders()),
                unfinished("put", 100, v2Put("/k", "value=" + "v".repeat(MB)).withoutLastByte()),
                unfinished("headers", 100, v2Get("/" + LONG).withoutEndOfHeaders()));
    }

    private static Group unfinished(String part, int connections, Request request) {
        return new Group("unfinished " + part, connections, request)
                .proof(Proof.SENT)
                .expect("grpc 4|http 408");
    }

    /** The gateway and the v2 API do not decompress, as in etcd: they see a body that is not JSON, or not a form. */
    private static List<Group> compressed() {
        Request small = compressedGrpc("KV/Range", get("k".repeat(1_400_000)));
        Request large = compressedGrpc("KV/Put", put("k", 32 * MB, 0));
        String value = "A".repeat(32 * MB);
        return List.of(
                new Group("gzip of 1.4 MB", 5, small).streams(40).repeat(20, 2000),
                new Group("gzip of 32 MB", 5, large)
                        .streams(20)
                        .expect("grpc 8")
                        .repeat(20, 2000),
                new Group(
                                "gzip of 32 MB",
                                20,
                                gateway("kv/put", "{'value':'" + value + "'}").compressed())
                        .expect("http 400")
                        .repeat(20, 2000),
                new Group(
                                "gzip of 32 MB",
                                20,
                                v2Put("/k?prevExist=true", "value=" + value).compressed())
                        .expect("http 40[04]")
                        .repeat(20, 2000));
    }

    private static List<Group> longNames() {
        AuthUserGetRequest user = AuthUserGetRequest.newBuilder().setName(LONG).build();
        Request longWatch = grpc("Watch/Watch", watchOf("k", 0), "padding", LONG);
        return List.of(
                longName("long header", grpc("KV/Range", get("k"), "padding", LONG), "grpc 0"),
                longName("long token", grpc("KV/Range", get("k"), "token", LONG), "grpc (0|16)"),
                longName("long method", grpc("KV/" + LONG.substring(0, 8000), get("k")), "grpc 12"),
                longName("long user name", grpc("Auth/UserGet", user), "grpc [39]"),
                new Group("watch with a long header", 20, longWatch.open())
                        .streams(10)
                        .proof(Proof.SENT),
                new Group("watch of a long key", 20, watch(LONG, 0)).streams(10).proof(Proof.SENT),
                longName("long header", gateway("kv/range", "{'key':'aw=='}", "Padding: " + LONG), "http 200"),
                longName("long field name", gateway("kv/range", "{'" + LONG + "':1}"), "http 400"),
                longName("long path", v2Get("/" + LONG), "http 40[04]"),
                longName("deep path", v2Get("/n".repeat(400_000)), "http 400"),
                new Group("watch with a long header", 100, v2Get("/k?wait=true", "Padding: " + LONG))
                        .proof(Proof.SENT));
    }

    /** These requests compete for the same room, so the server may refuse all of one kind. */
    private static Group longName(String name, Request request, String result) {
        return new Group(name, 20, request).expect(result).proof(Proof.ENDED).repeat(20, 2000);
    }

    /** Without room in the store, the writes fail when they are applied: their lease or their key does not exist. */
    private static List<Group> largeWrites(boolean stored) {
        long lease = stored ? 0 : 404;
        String form = "value=" + "v".repeat(MB) + (stored ? "" : "&prevExist=true");
        return List.of(
                new Group("put of 1 MB", 20, grpc("KV/Put", put("written", MB, lease)))
                        .streams(15)
                        .expect(stored ? "grpc 0" : "grpc 5")
                        .repeat(3, 2000),
                new Group("put of 1 MB", 50, gatewayPut("written", lease))
                        .expect(stored ? "http 200" : "http 404")
                        .repeat(3, 2000),
                new Group("put of 1 MB", 50, v2Put("/written", form))
                        .expect(stored ? "http 20[01]" : "http 404")
                        .repeat(3, 2000));
    }

    /** The gets are serializable, so that a stall does not keep these connections busy. */
    private static List<Group> connections() {
        RangeRequest get = get("k").toBuilder().setSerializable(true).build();
        String json = "{'key':'aw==','serializable':true}";
        return List.of(
                new Group("idle after a get", 2500, grpc("KV/Range", get)).proof(Proof.ALL_RESULTS),
                new Group("idle after a get", 1250, gateway("kv/range", json)).proof(Proof.ALL_RESULTS),
                new Group("idle after a get", 1250, v2Get(Data.V2_KEY)).proof(Proof.ALL_RESULTS));
    }

    static RangeRequest get(String key) {
        return RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
    }

    static PutRequest put(String key, int valueBytes, long lease) {
        return PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(Data.value(valueBytes))
                .setLease(lease)
                .build();
    }

    static WatchRequest watchOf(String prefix, long revision) {
        return WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(prefix))
                        .setRangeEnd(ByteString.copyFromUtf8(prefix + "~"))
                        .setStartRevision(revision))
                .build();
    }

    private static Request watch(String prefix, long revision) {
        return grpc("Watch/Watch", watchOf(prefix, revision)).open();
    }

    private static RangeRequest range(String prefix) {
        return get(prefix).toBuilder()
                .setRangeEnd(ByteString.copyFromUtf8(prefix + "~"))
                .build();
    }

    private static Request gatewayRange(String prefix) {
        return gateway("kv/range", "{" + jsonRange(prefix) + "}");
    }

    private static Request gatewayPut(String key, long lease) {
        String value = Base64.getEncoder().encodeToString(Data.value(MB).toByteArray());
        return gateway("kv/put", "{'key':'%s','lease':%d,'value':'%s'}".formatted(base64(key), lease, value));
    }

    private static String jsonRange(String prefix) {
        return "'key':'%s','range_end':'%s'".formatted(base64(prefix), base64(prefix + "~"));
    }

    static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }
}
