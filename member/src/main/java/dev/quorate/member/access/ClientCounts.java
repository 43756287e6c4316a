/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.access;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.message.RequestText;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.text.AddressText;
import dev.quorate.api.transport.ClientEvents;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Counts rejected and expensive requests by kind and client, for the current and the previous minute. Each kind keeps
 * at most {@value #SOURCES_MAX} clients per minute, and drops the rarest. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class ClientCounts implements ClientEvents {
    static final int SOURCES_MAX = 128;

    private static final long MINUTE_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final long LASTING_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final Bytes HEALTH = Bytes.utf8("health"); // "endpoint health" expects to be denied this key

    /** The name of a kind is the subject of its problem. */
    private enum Kind {
        LISTS(10, "reads have listed a large range at once", ProblemCode.CLIENTS_LISTS.remedy()),
        LOGINS(3000, "logins have succeeded", ProblemCode.CLIENTS_LOGINS.remedy()),
        LEASES(Integer.MAX_VALUE, "", ""),
        PASSWORD(
                10,
                "logins have failed with a wrong user name or password",
                "correct the credentials of that client, or block its address if it is not yours"),
        TLS(
                5,
                "client connections were rejected in the TLS handshake",
                "give that client an https URL, the CA of this member, and an unexpired certificate that --trusted-ca-file trusts"),
        PINGS(
                3,
                "client connections were closed for too many keepalive pings",
                "make that client ping less often than --grpc-keepalive-min-time, and only while it has calls"),
        PERMISSION(
                10,
                "requests were rejected with \"permission denied\"",
                "if that user should have access, grant it to one of its roles; otherwise correct the client",
                EtcdError.PERMISSION_DENIED.text()),
        ANONYMOUS(
                10,
                "requests were rejected for having no user, while authentication is enabled",
                "give that client a user and a password, or a certificate whose common name is a user",
                EtcdError.USER_EMPTY.text()),
        TOKEN(
                10,
                "requests were rejected for an invalid, expired or outdated auth token",
                "make that client log in again after this error. If new tokens fail too, compare --auth-token and the clocks of the members",
                EtcdError.INVALID_AUTH_TOKEN.text(),
                EtcdError.AUTH_OLD_REVISION.text()),
        SIZE(
                10,
                "requests were rejected as too large",
                "make that client write smaller values or delete smaller ranges, or raise --max-request-bytes on all members",
                EtcdError.REQUEST_TOO_LARGE.text(),
                "received message larger than max"),
        OPERATIONS(
                10,
                "transactions were rejected for too many operations",
                "make that client split them, or raise --max-txn-ops on all members",
                EtcdError.TOO_MANY_OPS.text()),
        INVALID(
                10,
                "requests were rejected for an empty or duplicate key",
                "correct that client",
                EtcdError.EMPTY_KEY.text(),
                EtcdError.DUPLICATE_KEY.text()),
        COMPACTED(
                10,
                "reads or watches have asked for a compacted revision",
                "make that client read the current keys, and continue from their revision. If it needs more history, see docs/operators/maintenance.md#choose-a-compaction-setting",
                EtcdError.COMPACTED.text()),
        FUTURE(
                10,
                "requests have asked for a future revision",
                "restart that client: it remembers a revision of another cluster, or from before a restore",
                EtcdError.FUTURE_REV.text()),
        EXPIRED(
                10,
                "writes have named a lease that has expired or was revoked",
                "make that client grant a new lease after this error, and renew it in time",
                EtcdError.LEASE_NOT_FOUND.text()),
        V2(
                10,
                "requests were rejected, since the v2 API is off",
                "move that client to the v3 API, or start all members with --enable-v2",
                ClientEvents.V2_DISABLED),
        GATEWAY(
                10,
                "requests were rejected, since the JSON gateway is off",
                "make that client use gRPC, or start the members with --enable-grpc-gateway",
                ClientEvents.GATEWAY_DISABLED),
        LEARNER(
                10,
                "requests were rejected, since this member is a learner",
                "take it out of the endpoints of that client, or promote it",
                EtcdError.NOT_SUPPORTED_FOR_LEARNER.text()),
        OVERLOAD(
                10,
                "requests or watches were rejected with \"too many requests\"",
                "make that client send fewer at once, read in pages and back off, or raise the heap size",
                EtcdError.REQUEST_TOO_MANY_REQUESTS.text());

        final int countMin;
        final String cause;
        final String remedy;

        @SuppressWarnings("ImmutableEnumChecker") // List.of
        final List<String> errors;

        Kind(int countMin, String cause, String remedy, String... errors) {
            this.countMin = countMin;
            this.cause = cause;
            this.remedy = remedy;
            this.errors = List.of(errors);
        }

        static @Nullable Kind of(String error) {
            for (Kind kind : values()) {
                for (String text : kind.errors) {
                    if (error.contains(text)) {
                        return kind;
                    }
                }
            }
            return null;
        }

        /** Returns whether healthy clients cause a burst of these, and then recover. */
        boolean comesInBursts() {
            return this == TOKEN || this == LOGINS || this == COMPACTED || this == EXPIRED || this == OVERLOAD;
        }
    }

    /** @param token tells the rejected tokens of a host apart, since each token expires once */
    private record Source(String name, int token) {}

    private record Count(Source source, long count, long firstNanos, long lastNanos, String example) {
        Count plus(Count later) {
            return new Count(source, count + later.count, firstNanos, later.lastNanos, later.example);
        }
    }

    private final Clock clock;
    private final Function<Caller, String> users;
    private Map<Kind, Map<Source, Count>> current = new EnumMap<>(Kind.class);
    private Map<Kind, Map<Source, Count>> previous = Map.of();
    private long minuteNanos;

    /** @param users returns the user of a caller, or "" */
    ClientCounts(Clock clock, Function<Caller, String> users) {
        this.clock = clock;
        this.users = users;
        minuteNanos = clock.monotonicNanos();
    }

    @Override
    public void rejected(Caller caller, String error, Bytes key) {
        Kind kind = Kind.of(error);
        if (kind != null && !key.equals(HEALTH)) {
            Source source = kind == Kind.TOKEN
                    ? new Source(
                            AddressText.hostOf(caller.address()), caller.token().hashCode())
                    : new Source(nameOf(caller), 0);
            add(kind, source, key.isEmpty() ? "" : "key " + RequestText.quote(key));
        }
    }

    @Override
    public void listed(Caller caller, Bytes key, int responseBytes) {
        add(Kind.LISTS, new Source(nameOf(caller), 0), (responseBytes >> 10) + " KiB from " + RequestText.quote(key));
    }

    @Override
    public void disconnected(String address, String reason) {
        add(
                reason.equals(TOO_MANY_PINGS) ? Kind.PINGS : Kind.TLS,
                new Source(AddressText.hostOf(address), 0),
                RequestText.quote(Bytes.utf8(reason)));
    }

    void login(String address, Bytes user, boolean accepted) {
        add(
                accepted ? Kind.LOGINS : Kind.PASSWORD,
                new Source(AddressText.hostOf(address), 0),
                "user " + RequestText.quote(user));
    }

    void granted(Caller caller) {
        add(Kind.LEASES, new Source(nameOf(caller), 0), "");
    }

    /** Returns the host of a caller, with its user or else the name in its certificate. */
    public String nameOf(Caller caller) {
        String user = users.apply(caller);
        String name = user.isEmpty() ? caller.certificateName() : user;
        return (name.isEmpty() ? "" : RequestText.quote(Bytes.utf8(name)) + " at ")
                + (caller.address().isEmpty() ? "this process" : AddressText.hostOf(caller.address()));
    }

    private synchronized void add(Kind kind, Source source, String example) {
        long now = advance();
        Map<Source, Count> counts = current.computeIfAbsent(kind, first -> new HashMap<>());
        if (counts.size() == SOURCES_MAX && !counts.containsKey(source)) {
            counts.remove(Collections.min(counts.values(), Comparator.comparingLong(Count::count)).source);
        }
        counts.merge(source, new Count(source, 1, now, now, example), Count::plus);
    }

    private long advance() {
        long now = clock.monotonicNanos();
        long minutes = (now - minuteNanos) / MINUTE_NANOS;
        if (minutes > 0) {
            previous = minutes == 1 ? current : Map.of();
            current = new EnumMap<>(Kind.class);
            minuteNanos += minutes * MINUTE_NANOS;
        }
        return now;
    }

    private synchronized List<Count> recent(Kind kind) {
        advance();
        Map<Source, Count> all = new HashMap<>(previous.getOrDefault(kind, Map.of()));
        current.getOrDefault(kind, Map.of()).forEach((source, count) -> all.merge(source, count, Count::plus));
        return all.values().stream()
                .filter(one ->
                        !kind.comesInBursts() || (one.count >= 5 && one.lastNanos - one.firstNanos >= LASTING_NANOS))
                .sorted(Comparator.comparingLong(Count::count).reversed())
                .toList();
    }

    /** Describes the clients that have recently granted the most leases; empty if there are none. */
    public String leaseSources() {
        return describe(recent(Kind.LEASES));
    }

    private static String describe(List<Count> counts) {
        return counts.stream()
                .limit(3)
                .map(one -> one.count + " from " + one.source.name
                        + (one.example.isEmpty() ? "" : " (last: " + one.example + ")"))
                .collect(Collectors.joining(", "));
    }

    public List<Problem> problems() {
        List<Problem> found = new ArrayList<>();
        for (Kind kind : Kind.values()) {
            List<Count> counts = recent(kind);
            long total = counts.stream().mapToLong(Count::count).sum();
            if (total >= kind.countMin) {
                ProblemCode code = switch (kind) {
                    case LISTS -> ProblemCode.CLIENTS_LISTS;
                    case LOGINS -> ProblemCode.CLIENTS_LOGINS;
                    default -> ProblemCode.CLIENTS_REJECTED;
                };
                found.add(
                        code.of(kind.name().toLowerCase(Locale.ROOT), "within two minutes, " + total + " " + kind.cause)
                                .withRemedy(kind.remedy)
                                .withDetails(describe(counts)));
            }
        }
        return found;
    }
}
