/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static dev.quorate.server.simulation.SharedSimulation.MILLI;
import static dev.quorate.server.simulation.SharedSimulation.SECOND;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.WatchCreateRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Episodes that check when other instances learn of a row, and what that costs. */
final class SharedHints extends SharedScript {
    private static final Bytes KEY = Bytes.utf8("k-hinted/key");

    SharedHints(SharedSimulation world) {
        super(world);
    }

    void followInterests() {
        new SharedCatchUp(world).askAnotherInstance();
        calmDown();
        world.clients.forget();
        world.pass(70 * SECOND); // the interests of those watchers end
        SharedInstance writer = world.instances.get(0);
        SharedInstance reader = world.instances.get(1);
        requireLate(writer, reader, put(writer, 0));
        requireLate(writer, reader, delete(writer));

        SharedLeases.Held lease = grant(writer);
        requireLate(writer, reader, put(writer, lease.id));
        requirePrompt(writer, reader, delete(writer)); // behind a proxy, its holder reads from any instance
        requireLate(writer, reader, put(writer, lease.id));
        requireLate(writer, reader, world.leases.revoke(writer, lease));
        lease = grant(reader);
        world.get(put(reader, lease.id));
        requirePrompt(writer, reader, world.dice(2) == 0 ? delete(writer) : world.leases.revoke(writer, lease));
        requirePrompt(writer, reader, writer.services().auth().roleAdd("hinted"));
        requirePrompt(writer, reader, writer.services().auth().roleDelete("hinted"));

        WatchStream stream = reader.services().watches().open(() -> {});
        for (int other = world.dice(2) * 300; other > 0; other--) {
            stream.create(WatchCreateRequest.of(KeyRange.prefix(Bytes.utf8("other/" + other + "/"))));
        }
        stream.create(WatchCreateRequest.of(world.oneOf(List.of(
                KeyRange.single(KEY),
                KeyRange.prefix(Bytes.utf8("k-hinted/")),
                new KeyRange(Bytes.utf8("k-ha"), Bytes.utf8("k-hz")),
                new KeyRange(Bytes.utf8("g"), KeyRange.FROM_KEY)))));
        world.get(put(writer, 0));
        requireWithin(50, writer, reader);
        for (int step = 0; step < 3; step++) {
            switch (world.dice(3)) {
                case 0 -> database.primary.restart();
                case 1 -> world.pass(70 * SECOND);
                default -> {
                    writer.stop();
                    writer = join();
                }
            }
            world.pass(5 * SECOND);
            requirePrompt(writer, reader, put(writer, 0));
        }
        stream.close();
        world.pass(70 * SECOND);
        requireLate(writer, reader, delete(writer));
    }

    /** Renewals wake no other instance, and yet leases end neither early nor much later. */
    void renewInCrowd() {
        while (world.instances.size() < 10) {
            join();
        }
        calmDown();
        List<SharedLeases.Held> leases =
                world.instances.stream().map(one -> world.leases.grant(one, 5)).toList();
        world.pass(SECOND);
        if (world.dice(2) == 0) { // instances that miss a hint poll until the next one
            database.hints = false;
            world.get(put(any()));
            world.pass(SECOND);
            database.hints = true;
            renew(leases);
        }
        long statements = database.statements - database.partStatements;
        renew(leases);
        long sent = database.statements - database.partStatements - statements;
        world.require(sent <= 4L * 10 * leases.size(), "a renewal wakes no other instance", sent);
        world.require(leases.stream().noneMatch(SharedLeases.Held::hasEnded), "a renewed lease stays");
        database.faultsPerMille = world.dice(2) * 30;
        database.hints = world.dice(3) > 0;
        renew(leases);
        if (database.faultsPerMille == 0) {
            world.await(6, "each lease ends", () -> leases.stream().allMatch(SharedLeases.Held::hasEnded));
        }
        while (world.instances.size() > world.size) {
            any().kill();
        }
    }

    private void renew(List<SharedLeases.Held> leases) {
        for (int step = 0; step < 10 * leases.size(); step++) {
            world.leases.renew(world.instances.get(step % leases.size()), leases.get(step % leases.size()));
            world.pass(SECOND / leases.size());
        }
    }

    /** Ends the load and its leases, and lets each instance receive a hint. */
    private void calmDown() {
        database.hints = true;
        world.pauseMillis = 0;
        world.leases.awaitLastRenewal();
        world.await(
                2 * SharedLeases.TTL_MAX,
                "each lease ends",
                () -> all(one -> one.member.state().lessor().size() == 0));
        world.get(put(any()));
        world.pass(3 * SECOND);
    }

    private SharedLeases.Held grant(SharedInstance instance) {
        SharedLeases.Held lease = world.leases.grant(instance, 20);
        world.pass(SECOND);
        return lease;
    }

    private static CompletableFuture<?> put(SharedInstance instance, long lease) {
        return instance.services().kv().put(PutRequest.of(KEY, Bytes.EMPTY).withLease(lease));
    }

    private static CompletableFuture<?> delete(SharedInstance instance) {
        return instance.services().kv().deleteRange(DeleteRangeRequest.of(KeyRange.single(KEY)));
    }

    private void requireLate(SharedInstance writer, SharedInstance reader, CompletableFuture<?> write) {
        world.get(write);
        world.require(
                writer.connection.announcedRow < writer.log.position().row(),
                "a row that nobody awaits is not hinted at once");
        requireWithin(50, writer, reader);
    }

    private void requirePrompt(SharedInstance writer, SharedInstance reader, CompletableFuture<?> write) {
        world.get(write);
        world.require(
                writer.connection.announcedRow == writer.log.position().row(), "an awaited row is hinted at once");
        requireWithin(10, writer, reader);
    }

    /** A pending call of the reader may add its latency. */
    private void requireWithin(int millis, SharedInstance writer, SharedInstance reader) {
        long row = writer.log.position().row();
        world.pass((millis + 10) * MILLI);
        world.require(reader.log.position().row() >= row, "a hint brings the row in time", millis);
    }
}
