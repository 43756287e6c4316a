/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static dev.quorate.server.simulation.SharedClients.ALL;
import static dev.quorate.server.simulation.SharedSimulation.MILLI;
import static dev.quorate.server.simulation.SharedSimulation.SECOND;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Auth;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Delegate;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.AlarmAction;
import dev.quorate.api.model.AlarmRequest;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.auth.AuthState;
import dev.quorate.auth.Identity;
import dev.quorate.raft.spi.FakeDatabase.Tables;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The episodes in which clients call an instance between the installation of a snapshot and the end of the replay. The
 * snapshot precedes {@code auth enable}, or has an administrator that was deleted since.
 */
final class SharedReloads extends SharedScript {
    private static final Caller ANONYMOUS = Caller.client("", "", "anonymous");
    private static final Caller ROOT_CERTIFICATE = Caller.client("", "root", "root");
    private static final Caller OPS_CERTIFICATE = Caller.client("", "ops", "ops");
    private static final long FUTURE_REVISION = Long.MAX_VALUE / 2;
    private static final long UNKNOWN_LEASE = Long.MAX_VALUE;
    /** The request timeout on the slowest clock, rounded up. */
    private static final int TIMEOUT_SECONDS = 8;

    private final SharedLogins logins = new SharedLogins(world);

    SharedReloads(SharedSimulation world) {
        super(world);
    }

    void play(boolean signed) {
        awaitSnapshots(1);
        world.pauseMillis = 0; // or a snapshot would soon have the current users
        logins.enable(signed);
        Caller ops = addAndDeleteOps(() -> {});
        loseAWrite(ops, false);
        loseAWrite(ops, true);

        ops = addAndDeleteOps(() -> awaitSnapshots(2));
        loseAWrite(ops, false);
        loseAWrite(ops, true);

        if (signed) { // Only a loss suspends the reads, and invalidates JWTs.
            SharedInstance sleeper = any();
            sleeper.freeze(1000 * SECOND);
            world.pass(SECOND); // so that no pending answer changes its users before the installation does
            ops = addAndDeleteOps(() -> awaitTruncation(tables().rows.lastKey()));
            new Reload(sleeper, ops).run(() -> sleeper.freeze(0), world.dice(2) == 0);
        }
        logins.disable();
    }

    /** Returns the login of an administrator that exists only during a step under load. */
    private Caller addAndDeleteOps(Runnable step) {
        logins.addAdministrator("ops");
        Caller ops = logins.logIn("ops");
        world.pauseMillis = 40;
        step.run();
        world.pauseMillis = 0;
        world.get(world.oneOf(world.serving()).services().auth().userDelete("ops"));
        world.pass(2 * SECOND);
        return ops;
    }

    private void loseAWrite(Caller ops, boolean stuck) {
        SharedInstance instance = any();
        Tables backup = database.primary.backup();
        write(instance);
        new Reload(instance, ops).run(() -> database.restore(backup), stuck);
    }

    private static @Nullable EtcdException failureOf(CompletableFuture<?> call) {
        return call.isCompletedExceptionally()
                ? (EtcdException) call.handle((response, failure) -> EtcdException.causeOf(failure))
                        .join()
                : null;
    }

    /** Compares texts, because a rejected watcher has only a text. */
    private static boolean succeedsOrFailsWith(CompletableFuture<?> call, EtcdError... errors) {
        EtcdException failure = failureOf(call);
        return failure == null
                || Stream.of(errors).anyMatch(error -> failure.toString().contains(error.text()));
    }

    /** One reload of an instance, and the calls during it. */
    private final class Reload {
        private final SharedInstance instance;
        private final List<Caller> intruders;
        private final Caller rootToken = logins.logIn("root");
        private final List<CompletableFuture<?>> forbidden = new ArrayList<>();
        private final List<CompletableFuture<?>> permitted = new ArrayList<>();
        private final List<CompletableFuture<?>> withEarlierLogin = new ArrayList<>();

        Reload(SharedInstance instance, Caller ops) {
            this.instance = instance;
            intruders = List.of(ANONYMOUS, ops, OPS_CERTIFICATE);
        }

        private AuthState users() {
            return instance.member.state().auth().state();
        }

        /** @param stuck whether the instance loses its database after the installation for longer than a call waits */
        void run(Runnable cause, boolean stuck) {
            List<Watcher> openStreams = intruders.stream().map(Watcher::new).toList();
            Watcher openStreamOfRoot = new Watcher(ROOT_CERTIFICATE);
            AuthState before = users();
            cause.run();
            if (!stuck) { // its own query finds the cause of the reload
                permitted.add(new Watcher(ROOT_CERTIFICATE).create(0));
            }
            world.await(20, "a snapshot is installed", () -> users() != before);
            instance.connection.cutOffUntil = stuck ? Long.MAX_VALUE : world.nanos() + 2L * world.dice(2) * SECOND;
            openStreams.forEach(stream -> forbidden.add(stream.create(FUTURE_REVISION)));
            permitted.add(openStreamOfRoot.create(FUTURE_REVISION));
            call();
            world.pass(world.dice(8) * MILLI);
            call();
            judge(stuck);
            instance.connection.cutOffUntil = 0;
            awaitService();
        }

        private void call() {
            world.tally.countIf(SharedEvent.CALL_BEFORE_AUTH_ENABLE, !users().enabled());
            world.tally.countIf(
                    SharedEvent.CALL_WITH_A_FORMER_ROLE,
                    users().enabled() && users().isAdmin(new Identity("ops", users().revision())));
            Services anonymous = instance.services().as(ANONYMOUS);
            intruders.forEach(caller -> forbidden.addAll(callsOfAdministrators(caller)));
            forbidden.addAll(callsOfUsers(ANONYMOUS));
            forbidden.add(anonymous.leases().grant(new LeaseGrantRequest(5, 0)));
            Auth auth = anonymous.auth();
            forbidden.add(auth.authenticate("ops", "password"));
            permitted.add(auth.authenticate("root", "password"));
            permitted.add(auth.localStatus().thenAccept(status -> {
                if (!status.enabled()) {
                    throw EtcdError.AUTH_NOT_ENABLED.exception();
                }
            }));
            permitted.addAll(callsOfAdministrators(ROOT_CERTIFICATE));
            permitted.addAll(callsOfUsers(ROOT_CERTIFICATE));
            permitted.add(put(instance)); // of the embedding program
            withEarlierLogin.addAll(callsOfAdministrators(rootToken));
        }

        private List<CompletableFuture<?>> callsOfAdministrators(Caller caller) {
            Services services = instance.services().as(caller);
            RangeRequest local = RangeRequest.builder(ALL).serializable(true).build();
            TxnRequest read = new TxnRequest(List.of(), List.of(local), List.of());
            return List.of(
                    services.kv().range(RangeRequest.of(ALL)),
                    services.kv().range(local),
                    services.kv().rangeStream(local),
                    services.kv().txn(read),
                    services.kv().put(PutRequest.of(Bytes.utf8("k0"), Bytes.EMPTY)),
                    services.maintenance().alarm(new AlarmRequest(AlarmAction.DEACTIVATE, 1, AlarmType.CORRUPT)),
                    services.maintenance().snapshot().thenAccept(SnapshotStream::close),
                    services.maintenance().prefixQuotas(List.of()),
                    services.auth().userList(),
                    ((Delegate.Source) instance.services()).delegateOf(caller).require(read, false),
                    new Watcher(caller).create(0),
                    new Watcher(caller).create(FUTURE_REVISION));
        }

        private List<CompletableFuture<?>> callsOfUsers(Caller caller) {
            Services services = instance.services().as(caller);
            return List.of(
                    services.leases().keepAlive(UNKNOWN_LEASE),
                    services.leases().timeToLive(UNKNOWN_LEASE, false),
                    services.leases().leases(),
                    services.maintenance().status(),
                    services.cluster().memberList(false),
                    services.auth().checkCaller(),
                    services.memberReports());
        }

        private void judge(boolean stuck) {
            List<CompletableFuture<?>> calls = Stream.of(forbidden, permitted, withEarlierLogin)
                    .flatMap(List::stream)
                    .toList();
            world.await(
                    TIMEOUT_SECONDS,
                    "a call waits for a reload no longer than the request timeout",
                    () -> calls.stream().allMatch(CompletableFuture::isDone));
            require(
                    forbidden,
                    "no caller without a permission succeeds during a reload",
                    call -> failureOf(call) != null);
            if (world.tally.applies(SharedEvent.STUCK_RELOAD, stuck)) {
                require(calls, "each call fails as unavailable while a reload is stuck", call -> {
                    EtcdException failure = failureOf(call);
                    return failure != null && failure.code() == StatusCode.UNAVAILABLE;
                });
                world.require(
                        world.get(instance.services().as(ANONYMOUS).health().check("serializable_read"))
                                .failure()
                                .isEmpty(),
                        "an instance is alive while its reload is stuck");
                return;
            }
            // The raise of another instance may overtake a call.
            require(
                    permitted,
                    "a caller with the permission succeeds after a reload",
                    call -> succeedsOrFailsWith(call, EtcdError.AUTH_OLD_REVISION));
            require(
                    withEarlierLogin,
                    "a reload denies root nothing, and at most asks for a new login",
                    call -> succeedsOrFailsWith(call, EtcdError.AUTH_OLD_REVISION, EtcdError.INVALID_AUTH_TOKEN));
        }

        private void require(List<CompletableFuture<?>> calls, String rule, Predicate<CompletableFuture<?>> holds) {
            for (int i = 0; i < calls.size(); i++) {
                world.require(holds.test(calls.get(i)), rule, instance, i, calls.get(i));
            }
        }

        /** A stream that creates one watcher, and cancels it without waiting for the response. */
        private final class Watcher {
            private final CompletableFuture<Boolean> created = new CompletableFuture<>();
            private final WatchStream stream;

            Watcher(Caller caller) {
                stream = instance.services().asStream(caller).watches().open(() -> world.after(0, this::poll));
            }

            CompletableFuture<?> create(long revision) {
                stream.create(WatchCreateRequest.of(ALL).from(revision));
                stream.cancel(0);
                return created;
            }

            private void poll() {
                WatchResponse first = stream.poll();
                if (first == null) {
                    return;
                }
                if (first.canceled()) {
                    boolean unavailable = first.cancelReason().startsWith("rpc error: code = Unavailable ");
                    created.completeExceptionally(new EtcdException(
                            unavailable ? StatusCode.UNAVAILABLE : StatusCode.UNKNOWN, first.cancelReason()));
                } else {
                    WatchResponse second = stream.poll();
                    world.require(second != null && second.canceled(), "a stream keeps the order of its requests");
                    created.complete(true);
                }
                stream.close();
            }
        }
    }
}
