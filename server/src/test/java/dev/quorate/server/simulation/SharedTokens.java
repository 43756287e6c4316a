/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static dev.quorate.server.simulation.SharedSimulation.SECOND;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.raft.spi.FakeDatabase.Tables;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The episode in which simple tokens expire, while instances apply their logins late or again. */
final class SharedTokens extends SharedScript {
    private static final int TTL_SECONDS = 8;
    /** Includes the time until a connected instance has applied a login, and the drift of its clock. */
    private static final int EXPIRY_SECONDS = TTL_SECONDS + 4;

    private record Login(Caller caller, long nanos) {}

    private final SharedLogins logins = new SharedLogins(world);
    private final List<Login> unused = new ArrayList<>();

    SharedTokens(SharedSimulation world) {
        super(world);
    }

    void expire() {
        int usual = world.tokenTtlSeconds;
        world.tokenTtlSeconds = TTL_SECONDS;
        world.pauseMillis = 0; // or snapshots would soon replace the logins
        logins.enable(false);
        for (int round = 0; round < 4; round++) {
            switch (world.dice(4)) {
                case 0 -> replace();
                case 1 -> reload();
                case 2 -> disconnect();
                default -> restartDatabase();
            }
            requireExpiry();
            logins.requireAccess(logins.logIn("root"), true, "a login works on all instances");
        }
        logins.disable();
        world.tokenTtlSeconds = usual;
        replaceAll();
    }

    /** Makes logins until the first ones have expired. */
    private void logInThrough(SharedInstance instance) {
        for (int second = 0; second < EXPIRY_SECONDS + 6; second += 2) {
            unused.add(new Login(logIn(instance), world.nanos()));
            world.pass(2 * SECOND);
        }
    }

    private Caller logIn(SharedInstance instance) {
        return Caller.client(
                world.get(instance.services().auth().authenticate("root", "password"))
                        .token(),
                "",
                "client");
    }

    private void replace() {
        logInThrough(any());
        any().kill();
        SharedInstance successor = join();
        world.require(!world.fails(read(successor, logIn(successor))), "an instance accepts its own first login");
    }

    private void reload() {
        logInThrough(any());
        Tables backup = database.primary.backup();
        world.get(put(any()));
        world.pass(2 * SECOND);
        database.restore(backup);
        awaitService();
    }

    private void disconnect() {
        SharedInstance absent = world.instances.get(0);
        if (world.dice(2) == 0) {
            absent.freeze(1000 * SECOND);
        } else {
            absent.connection.cutOffUntil = Long.MAX_VALUE;
        }
        logInThrough(world.instances.get(1));
        absent.freeze(0);
        absent.connection.cutOffUntil = 0;
        awaitService();
    }

    /** A client that keeps reading from an instance stays logged in there, however long the database is away. */
    private void restartDatabase() {
        SharedInstance instance = any();
        Caller reader = logIn(instance);
        instance.connection.cutOffUntil = world.nanos() + world.dice(2 * TTL_SECONDS) * SECOND;
        world.instances.forEach(one -> one.connection.cutOffUntil = instance.connection.cutOffUntil);
        database.primary.restart();
        RangeRequest local =
                RangeRequest.builder(SharedClients.ALL).serializable(true).build();
        for (int second = 0; second < 3 * TTL_SECONDS; second++) {
            world.require(
                    !world.failsWith(
                            EtcdError.INVALID_AUTH_TOKEN,
                            instance.services().as(reader).kv().range(local)),
                    "a restart of the database keeps the logins",
                    instance);
            world.pass(SECOND);
        }
        awaitService();
    }

    private static CompletableFuture<?> read(SharedInstance instance, Caller caller) {
        return instance.services().as(caller).kv().range(RangeRequest.of(SharedClients.ALL));
    }

    private void requireExpiry() {
        long now = world.nanos();
        for (Login login : unused) {
            if (now - login.nanos > EXPIRY_SECONDS * SECOND) {
                world.instances.forEach(instance -> world.require(
                        world.failsWith(EtcdError.INVALID_AUTH_TOKEN, read(instance, login.caller)),
                        "an expired token stays expired",
                        instance));
            }
        }
        unused.clear();
    }
}
