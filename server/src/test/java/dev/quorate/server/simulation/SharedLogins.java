/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static dev.quorate.server.simulation.SharedSimulation.SECOND;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Auth;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.model.AuthUserAddRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.security.TokenSigner;
import dev.quorate.raft.spi.FakeDatabase.Tables;

/** Episodes with authentication. */
final class SharedLogins extends SharedScript {
    /** Makes tokens with the claims of a JWT, and no signature. */
    static final class PlainSigner implements TokenSigner {
        @Override
        public String sign(Content content, long nowMillis) {
            return content.user() + " " + content.revision();
        }

        @Override
        public Content verify(String token, long nowMillis) {
            int space = token.indexOf(' ');
            return new Content(token.substring(0, space), Long.parseLong(token.substring(space + 1)));
        }
    }

    SharedLogins(SharedSimulation world) {
        super(world);
    }

    private Auth auth() {
        return world.oneOf(world.serving()).services().auth();
    }

    void enable(boolean signed) {
        world.clients.changesUsers = false;
        world.signsTokens = signed;
        replaceAll();
        awaitService();
        addAdministrator("root");
        world.get(auth().enable());
        world.pass(2 * SECOND); // as in etcd, a member ignores tokens until it has applied AuthEnable
    }

    void addAdministrator(String user) {
        world.get(auth().userAdd(AuthUserAddRequest.of(user, "password")));
        world.get(auth().userGrantRole(user, "root"));
    }

    void disable() {
        world.get(auth().disable());
        world.get(auth().userDelete("root"));
    }

    Caller logIn(String user) {
        return Caller.client(world.get(auth().authenticate(user, "password")).token(), "", "client");
    }

    void requireAccess(Caller caller, boolean expected, String rule) {
        for (SharedInstance instance : world.instances) {
            Kv kv = instance.services().as(caller).kv();
            world.require(world.fails(kv.range(RangeRequest.of(SharedClients.ALL))) != expected, rule, instance);
            world.require(
                    world.fails(kv.put(PutRequest.of(Bytes.utf8("k0"), Bytes.EMPTY))) != expected, rule, instance);
        }
    }

    void restart(boolean signed) {
        enable(signed);
        Caller root = logIn("root");
        requireAccess(root, true, "a login works on all instances");
        if (!signed) {
            String secret = root.token().substring(0, root.token().indexOf('.'));
            world.require(
                    tables().rows.values().stream()
                            .noneMatch(row -> SharedConnection.text(row.data()).contains(secret)),
                    "the tables hold no token that works");
        }
        SharedLeases.Held lease = world.leases.grant(any(), 3);
        database.primary.restart();
        world.await(15, "each lease ends", lease::hasEnded);
        awaitService();
        requireAccess(root, true, "a jump keeps logins");

        SharedInstance lagging = world.instances.get(0);
        lagging.freeze(20 * SECOND);
        addAdministrator("ops");
        Caller ops = logIn("ops");
        lagging.freeze(0);
        requireAccess(ops, true, "an instance catches up before it rejects a token");
        world.get(auth().userDelete("ops"));
        disable();
    }

    /** An administrator's name goes to a user without permissions, who logs in. Then the database loses that. */
    void lose() {
        enable(world.dice(4) > 0);
        addAdministrator("ops");
        Tables backup = database.primary.backup();
        world.get(auth().userDelete("ops"));
        world.get(auth().userAdd(AuthUserAddRequest.of("ops", "password")));
        Caller lost = logIn("ops");
        boolean witnessed = world.dice(3) == 0;
        if (!witnessed) {
            killAll();
        }
        database.restore(backup);
        replenish();
        awaitService();
        requireNoAdministration(lost);
        if (world.dice(2) == 0) {
            awaitSnapshots(2);
            replaceAll();
            awaitService();
        }
        for (int change = 0; change < 4; change++) {
            requireAccess(lost, false, "a lost login has no access");
            world.get(change % 2 == 0 ? auth().roleAdd("other") : auth().roleDelete("other"));
        }
        // As in etcd, calls for administrators accept an outdated JWT, so now only a raise rejects it.
        world.get(world.clients.discardHistory(any()));
        awaitSnapshots(2);
        requireNoAdministration(lost);
        replaceAll();
        awaitService();
        requireNoAdministration(lost);
        requireAccess(logIn("ops"), true, "a login works on all instances");
        world.get(auth().userDelete("ops"));
        disable();
    }

    private void requireNoAdministration(Caller lost) {
        world.require(world.fails(any().services().as(lost).auth().roleAdd("lost")), "a lost login cannot administer");
    }
}
