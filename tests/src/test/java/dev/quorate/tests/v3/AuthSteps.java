/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.v3;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.quorate.wire.etcdserverpb.AlarmRequest;
import dev.quorate.wire.etcdserverpb.AuthenticateRequest;
import dev.quorate.wire.etcdserverpb.CompactionRequest;
import dev.quorate.wire.etcdserverpb.DefragmentRequest;
import dev.quorate.wire.etcdserverpb.HashKVRequest;
import dev.quorate.wire.etcdserverpb.LeaseGrantRequest;
import dev.quorate.wire.etcdserverpb.LeaseKeepAliveRequest;
import dev.quorate.wire.etcdserverpb.LeaseLeasesRequest;
import dev.quorate.wire.etcdserverpb.LeaseRevokeRequest;
import dev.quorate.wire.etcdserverpb.LeaseTimeToLiveRequest;
import dev.quorate.wire.etcdserverpb.MemberListRequest;
import dev.quorate.wire.etcdserverpb.StatusRequest;
import dev.quorate.wire.etcdserverpb.WatchCreateRequest;
import dev.quorate.wire.etcdserverpb.WatchRequest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Steps of several users, with and without permissions, while users, roles and permissions change. */
final class AuthSteps implements Supplier<Step> {
    /** Number of steps between two resets of the user root. In between, random changes may lock all users out. */
    private static final int REPAIR_STEPS = 150;

    private static final int RESTART_STEPS = 1000;
    private static final String UNKNOWN = "unknown";

    private final GeneratorState state;
    private final Dice dice;
    private final KvRequests kv;
    private final TxnRequests txns;
    private final AuthRequests auth;
    private final Queue<Step> planned = new ArrayDeque<>();
    private int steps;

    AuthSteps(GeneratorState state) {
        this.state = state;
        dice = state.dice;
        kv = new KvRequests(state);
        txns = new TxnRequests(state, kv);
        auth = new AuthRequests(state);
    }

    @Override
    public Step get() {
        if (steps % RESTART_STEPS == RESTART_STEPS - 1) {
            planned.add(restart());
            planned.addAll(repair());
        } else if (steps % REPAIR_STEPS == 0) {
            planned.addAll(repair());
        }
        steps++;
        return planned.isEmpty() ? next() : planned.remove();
    }

    /** Real etcd is not restarted and still knows the tokens, so that all users have to log in again. */
    private Step restart() {
        state.lostHashRevision = state.compactRevision;
        return Step.named("restart", server -> {
            server.restart();
            server.tokens.clear();
            return StepResult.of("");
        });
    }

    /** Gives root its role and a known password, enables authentication and logs all users in. */
    private List<Step> repair() {
        List<Step> steps = new ArrayList<>();
        steps.add(as(AuthRequests.ROOT, AuthRequests.disable()));
        steps.add(logIn(AuthRequests.ROOT, "one"));
        steps.add(logIn(AuthRequests.ROOT, "two"));
        steps.add(logIn(AuthRequests.ROOT, ""));
        steps.add(as(AuthRequests.ROOT, AuthRequests.disable()));
        for (String user : AuthRequests.USERS) {
            steps.add(as(AuthRequests.ROOT, AuthRequests.add(user, "one")));
            steps.add(as(AuthRequests.ROOT, AuthRequests.changePassword(user, "one")));
        }
        steps.add(as(AuthRequests.ROOT, AuthRequests.grantRole(AuthRequests.ROOT, AuthRequests.ROOT)));
        steps.add(as(AuthRequests.ROOT, AuthRequests.enable()));
        for (String user : AuthRequests.USERS) {
            steps.add(logIn(user, "one"));
        }
        return steps;
    }

    private Step next() {
        int kind = dice.below(100);
        if (kind < 20) {
            return as(administrator(), auth.next());
        } else if (kind < 28) {
            return logIn();
        }
        String user = caller();
        if (kind < 45) {
            return as(user, Call.PUT, kv.put());
        } else if (kind < 60) {
            return as(user, Call.RANGE, ordered(kv::range));
        } else if (kind < 64) {
            return as(user, Call.RANGE_STREAM, ordered(kv::streamed));
        } else if (kind < 70) {
            return as(user, Call.DELETE_RANGE, ordered(() -> kv.delete(true)));
        } else if (kind < 82) {
            return as(user, Call.TXN, ordered(txns::txn));
        } else if (kind < 90) {
            return lease(user);
        }
        return kind < 95 ? watch(user) : maintenance(user);
    }

    private Step logIn() {
        String user = auth.user();
        return logIn(user, auth.password(user));
    }

    /** Returns a random request without an empty range. */
    private static <M extends Message> M ordered(Supplier<M> requests) {
        M request = requests.get();
        while (hasEmptyRange(request)) {
            request = requests.get();
        }
        return request;
    }

    private static boolean hasEmptyRange(Message message) {
        FieldDescriptor key = message.getDescriptorForType().findFieldByName("key");
        FieldDescriptor rangeEnd = message.getDescriptorForType().findFieldByName("range_end");
        if (key != null && rangeEnd != null) {
            ByteString end = (ByteString) message.getField(rangeEnd);
            return !end.isEmpty()
                    && !end.equals(GeneratorState.FROM_KEY)
                    && ByteString.unsignedLexicographicalComparator().compare((ByteString) message.getField(key), end)
                            >= 0;
        }
        return message.getAllFields().values().stream()
                .flatMap(value -> value instanceof List<?> list ? list.stream() : Stream.of(value))
                .anyMatch(value -> value instanceof Message inner && hasEmptyRange(inner));
    }

    private String administrator() {
        return dice.oneIn(4) ? caller() : AuthRequests.ROOT;
    }

    /** Returns a user, or a caller without a token or with an invalid one. */
    private String caller() {
        return switch (dice.below(20)) {
            case 0 -> "";
            case 1 -> UNKNOWN;
            default -> dice.pick(AuthRequests.USERS);
        };
    }

    private Step lease(String user) {
        long id = 1L + dice.below(LeaseRequests.LEASES);
        return switch (dice.below(6)) {
            case 0, 1 ->
                as(
                        user,
                        Call.LEASE_GRANT,
                        LeaseGrantRequest.newBuilder().setID(id).setTTL(5000).build());
            case 2 ->
                as(
                        user,
                        Call.LEASE_REVOKE,
                        LeaseRevokeRequest.newBuilder().setID(id).build());
            case 3 ->
                as(
                        user,
                        Call.LEASE_TIME_TO_LIVE,
                        LeaseTimeToLiveRequest.newBuilder()
                                .setID(id)
                                .setKeys(dice.oneIn(2))
                                .build());
            case 4 ->
                as(
                        user,
                        Call.LEASE_KEEP_ALIVE,
                        LeaseKeepAliveRequest.newBuilder().setID(id).build());
            default -> as(user, Call.LEASE_LEASES, LeaseLeasesRequest.getDefaultInstance());
        };
    }

    private Step maintenance(String user) {
        return switch (dice.below(7)) {
            case 0 -> as(user, Call.STATUS, StatusRequest.getDefaultInstance());
            case 1 -> as(user, Call.ALARM, AlarmRequest.getDefaultInstance());
            case 2 -> as(user, Call.MEMBER_LIST, MemberListRequest.getDefaultInstance());
            case 3 -> as(user, Call.DEFRAGMENT, DefragmentRequest.getDefaultInstance());
            case 4 ->
                as(
                        user,
                        Call.COMPACT,
                        CompactionRequest.newBuilder()
                                .setRevision(state.revision + 1000)
                                .build());
            default -> as(user, Call.HASH_KV, HashKVRequest.getDefaultInstance());
        };
    }

    /** Creates a watcher and compares only the first response. */
    private Step watch(String user) {
        WatchCreateRequest create = ordered(() -> WatchCreateRequest.newBuilder()
                .setKey(state.key())
                .setRangeEnd(state.rangeEnd(true))
                .build());
        Call call = Call.of(
                Call.WATCH, WatchRequest.newBuilder().setCreateRequest(create).build());
        return new Step(
                () -> user + ": watch " + create,
                server -> server.connection().firstResponse(server.authorized(call, user))::await,
                result -> {});
    }

    /** Logs a user in. The token is used by later steps; it differs between servers. */
    private static Step logIn(String user, String password) {
        Call call = Call.of(
                Call.AUTHENTICATE,
                AuthenticateRequest.newBuilder()
                        .setName(user)
                        .setPassword(password)
                        .build());
        return Step.named("log in as " + user + " with password '" + password + "'", server -> {
            StepResult result = server.connection().call(call);
            if (!result.isRejected()) {
                Message response = result.messages().get(0);
                server.tokens.put(user, (String)
                        response.getField(response.getDescriptorForType().findFieldByName("token")));
            }
            return result;
        });
    }

    private static Step as(String user, AuthRequests.Request request) {
        return as(user, request.method(), request.message());
    }

    private static Step as(String user, String method, Message message) {
        Step plain = Step.call(method, message);
        Call call = Call.of(method, message);
        return new Step(
                () -> user + ": " + plain.description().get(),
                server -> server.connection().send(server.authorized(call, user))::await,
                result -> {});
    }
}
