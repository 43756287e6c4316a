/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static dev.quorate.server.simulation.SharedSimulation.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Auth;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Maintenance;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.model.AuthUserAddRequest;
import dev.quorate.api.model.AuthUserChangePasswordRequest;
import dev.quorate.api.model.AuthenticateResponse;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.security.SnapshotToken;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.raft.spi.FakeDatabase.Tables;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * An operator saves the last copy with a password. The promise: while an instance cannot use its database, root's
 * current password yields a snapshot there. That login yields nothing else, nowhere else, and not for long.
 */
@Tag("simulation")
@Tag("slow")
final class SharedLastCopyTest {
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void savesTheLastCopyAndNothingElse(boolean signed) {
        Operator operator = new Operator(new SharedEpisodes(TestSeed.VALUE).world, signed);
        for (int round = 0; round < 6; round++) {
            operator.liveThroughAnOutage(round % 3);
        }
        assertThat(operator.tokens).isNotEmpty().doesNotHaveDuplicates();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void acceptsNoPasswordWhileTheLogIsReplayed(boolean signed) {
        Operator operator = new Operator(new SharedEpisodes(TestSeed.VALUE).world, signed);
        assertThat(operator.interruptAReload()).isFalse();
    }

    @Test
    void savesTheLastCopyIfAReloadIsStuckBeforeTheInstallation() {
        Operator operator = new Operator(new SharedEpisodes(TestSeed.VALUE).world, false);
        operator.interruptADownload();
        assertThat(operator.tokens).hasSize(1);
    }

    @Test
    void endsTheWaitForASnapshotOnlyIfTheDatabaseHoldsUpTheReload() {
        new Operator(new SharedEpisodes(TestSeed.VALUE).world, false).saveDuringALongReload();
    }

    @Test
    void pacesAClientThatAlternatesWithAHealthyInstance() {
        Operator operator = new Operator(new SharedEpisodes(TestSeed.VALUE).world, false);
        assertThat(operator.alternateForFiveSeconds()).isBetween(2, 8);
    }

    private static final class Operator extends SharedScript {
        final List<String> tokens = new ArrayList<>();
        private String password = "first";

        Operator(SharedSimulation world, boolean signed) {
            super(world);
            world.clients.changesUsers = false;
            world.excused.add(ProblemCode.DATABASE_UNUSABLE);
            world.pauseMillis = 400;
            world.signsTokens = signed;
            replaceAll();
            awaitService();
            world.get(auth().userAdd(AuthUserAddRequest.of("root", password)));
            world.get(auth().userGrantRole("root", "root"));
            world.get(auth().userAdd(AuthUserAddRequest.of("ann", "secret")));
            world.get(auth().enable());
            world.pass(2 * SECOND);
        }

        private Auth auth() {
            return any().services().auth();
        }

        private static Services with(SharedInstance instance, String token) {
            return instance.services().as(Caller.client(token, "", "client"));
        }

        private static CompletableFuture<String> logIn(
                SharedInstance instance, String formerToken, String user, String password) {
            return with(instance, formerToken)
                    .auth()
                    .authenticate(user, password)
                    .thenApply(AuthenticateResponse::token);
        }

        private boolean saves(SharedInstance instance, String token) {
            return !world.fails(with(instance, token).maintenance().snapshot().thenAccept(SnapshotStream::close));
        }

        /** Returns the former password. */
        private String changePassword() {
            String former = password;
            password += "+";
            world.get(auth().userChangePassword(AuthUserChangePasswordRequest.of("root", password)));
            world.pass(2 * SECOND);
            return former;
        }

        /** @param kind 0 for a database that is down, 1 for another store, and 2 for one instance that is cut off */
        void liveThroughAnOutage(int kind) {
            String former = changePassword();
            SharedInstance holder = any();
            String ordinary = world.get(logIn(holder, "", "root", password));
            Tables backup = database.primary.backup();
            switch (kind) {
                case 0 -> database.primary.failWith(SharedDatabase.AWAY);
                case 1 -> tables().storeId++;
                default -> holder.connection.cutOffUntil = Long.MAX_VALUE;
            }
            world.await(20, "the outage is noticed", () -> !holder.log.contact().up());
            world.require(
                    world.fails(logIn(holder, ordinary, "root", password)) && saves(holder, ordinary),
                    "a client that has logged in before keeps its token");
            for (int step = 0; step < 3; step++) {
                String token = save(holder);
                misuse(holder, token, former);
            }
            String last = save(holder);
            holder.connection.cutOffUntil = 0;
            database.heal();
            if (kind == 1) {
                database.restore(backup);
            }
            world.await(40, "the outage ends", () -> holder.log.status().leaderId() != 0);
            world.require(
                    !SnapshotToken.is(world.get(logIn(holder, "", "root", password))),
                    "an instance that reports a leader gives an ordinary token");
            awaitService();
            world.pass(SECOND);
            for (SharedInstance instance : world.instances) {
                world.require(!saves(instance, last), "the token ends with the outage");
                requireNoOtherCall(instance, last);
                String next = world.get(logIn(instance, last, "root", password));
                world.get(with(any(), next).kv().range(RangeRequest.of(SharedClients.ALL)));
            }
        }

        /** Logs in twice, as etcdctl does. */
        private String save(SharedInstance holder) {
            long start = world.nanos();
            String first = world.get(logIn(holder, "", "root", password));
            world.require(world.nanos() - start < SECOND / 2, "root's first login returns at once");
            String token = world.get(logIn(holder, first, "root", password));
            world.require(
                    saves(holder, token) && world.nanos() - start < 2 * SECOND, "root saves the last copy promptly");
            tokens.add(token);
            return token;
        }

        private void misuse(SharedInstance holder, String token, String formerPassword) {
            switch (world.dice(5)) {
                case 0 -> {
                    world.require(
                            world.failsWith(EtcdError.AUTH_FAILED, logIn(holder, "", "root", formerPassword)),
                            "a former password is refused");
                    world.require(world.fails(logIn(holder, token, "ann", "secret")), "only root logs in");
                }
                case 1 ->
                    world.require(!saves(holder, "") && !saves(holder, token + "x"), "a snapshot needs the token");
                case 2 -> {
                    for (SharedInstance other : List.copyOf(world.instances)) {
                        world.require(other.equals(holder) || !saves(other, token), "no other instance knows it");
                    }
                }
                case 3 -> {
                    world.pass(40 * SECOND);
                    world.require(saves(holder, token), "the token lasts for a minute");
                    world.pass(30 * SECOND);
                    world.require(!saves(holder, token), "the token expires, even if it is used");
                }
                default -> {
                    long start = world.nanos();
                    requireNoOtherCall(holder, token);
                    world.require(world.nanos() - start > SECOND, "a refused client does not log in again at once");
                }
            }
        }

        private void requireNoOtherCall(SharedInstance instance, String token) {
            Services services = with(instance, token);
            for (CompletableFuture<?> call : List.of(
                    services.kv().put(PutRequest.of(Bytes.utf8("k0"), Bytes.EMPTY)),
                    services.auth().roleAdd("other"),
                    services.leases().leases(),
                    services.maintenance().status(),
                    services.maintenance().hash(),
                    services.maintenance().defragment())) {
                world.require(world.failsWith(EtcdError.INVALID_AUTH_TOKEN, call), "other calls refuse the token");
            }
            RangeRequest all = RangeRequest.of(SharedClients.ALL);
            world.require(
                    world.fails(services.kv().range(all))
                            && world.fails(services.kv()
                                    .range(all.toBuilder().serializable(true).build())),
                    "the token reads no key");
        }

        /** Logs in on an instance that is cut off whenever another one rejects the token. Returns how often. */
        int alternateForFiveSeconds() {
            SharedInstance holder = world.instances.get(0);
            holder.connection.cutOffUntil = Long.MAX_VALUE;
            world.await(20, "the outage is noticed", () -> !holder.log.contact().up());
            long end = world.nanos() + 5 * SECOND;
            String token = "";
            int logins = 0;
            for (; world.nanos() < end && logins < 100; logins++) {
                token = world.get(logIn(holder, token, "root", password));
                Services healthy = with(world.instances.get(1), token);
                world.require(
                        world.failsWith(
                                EtcdError.INVALID_AUTH_TOKEN,
                                healthy.maintenance().status()),
                        "no other instance knows it");
            }
            return logins;
        }

        /** A client repeats the call after {@code TIMEOUT}, and {@code snapshot save} ends at {@code NO_LEADER}. */
        void saveDuringALongReload() {
            SharedInstance holder = any();
            killAllBut(holder);
            world.pauseMillis = 40;
            awaitSnapshots(1);
            world.pauseMillis = 0;
            for (int row = 0; row < 30; row++) {
                write(holder);
            }
            Tables backup = database.primary.backup();
            write(holder);
            long row = holder.log.position().row();
            database.restore(backup);
            holder.connection.trickles = true;
            world.await(40, "a snapshot is loaded", () -> holder.log.position().row() < row);
            Maintenance maintenance = with(holder, "").maintenance();
            world.require(world.failsWith(EtcdError.TIMEOUT, maintenance.snapshot()), "a slow reload may pass");
            holder.connection.cutOffUntil = Long.MAX_VALUE;
            world.require(world.failsWith(EtcdError.NO_LEADER, maintenance.snapshot()), "a stuck reload ends the wait");
        }

        void interruptADownload() {
            world.pauseMillis = 40;
            awaitSnapshots(1);
            SharedInstance holder = any();
            Tables backup = database.primary.backup();
            write(holder);
            database.restore(backup);
            world.await(20, "the reload begins", () -> holder.log.status().leaderId() == 0);
            holder.connection.cutOffUntil = Long.MAX_VALUE;
            world.await(20, "the outage is noticed", () -> !holder.log.contact().up());
            save(holder);
        }

        /** Returns whether a login succeeds on a copy that a snapshot has set back, and that has not caught up. */
        boolean interruptAReload() {
            world.pauseMillis = 40;
            awaitSnapshots(2);
            String former = password;
            SharedInstance holder = any();
            killAllBut(holder);
            changePassword();
            Tables backup = database.primary.backup();
            write(holder);
            long row = holder.log.position().row();
            database.restore(backup);
            world.await(20, "a snapshot is loaded", () -> holder.log.position().row() < row);
            holder.connection.cutOffUntil = Long.MAX_VALUE;
            world.await(20, "the outage is noticed", () -> !holder.log.contact().up());
            return !world.fails(logIn(holder, "", "root", former)) || !world.fails(logIn(holder, "", "root", password));
        }
    }
}
