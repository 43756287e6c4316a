/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.seed.Tally;
import dev.quorate.client.RemoteServices;
import dev.quorate.recipe.Role;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** Applications that use the recipes of the library, and the faults of their processes and connections. */
final class Applications {
    private static final int RUNNING = 4;
    private static final int USES_MAX = 5; // of one application
    private static final int PERMITS_MAX = 4; // each caller has a limit of its own
    private static final int FAULT_MILLIS_MAX = 7_000; // longer than a TTL

    private final ServerWorld world;
    private final List<ServerMember> members;
    private final Tally<RecipeEvent> tally;
    private final List<Application> running = new ArrayList<>();
    private final List<Application> crashed = new ArrayList<>(); // until their last requests have arrived
    private final Holds holds;
    private final OnceWrites onceWrites;
    private int started;
    private int registered;

    Applications(ServerWorld world, List<ServerMember> members, Tally<RecipeEvent> tally) {
        this.world = world;
        this.members = members;
        this.tally = tally;
        holds = new Holds(world, tally);
        onceWrites = new OnceWrites(world, tally);
    }

    /** Called after each event of the cluster. */
    void step() {
        int dice = world.dice(2000);
        if (dice < 20 && running.size() < RUNNING) {
            start();
        } else if (dice == 20 || dice == 64) {
            ServerProcess member = members.get(world.dice(members.size())).life();
            if (member != null && member.isUp()) {
                if (dice == 20) {
                    holds.evict(member);
                } else {
                    holds.overwritten.strike(member);
                }
            }
        } else if (dice > 20 && dice < 64 && !running.isEmpty()) {
            Application app = running.get(world.dice(running.size()));
            if (dice > 60) {
                fault(app);
            } else if (app.prepare()) {
                app.process.run(() -> act(app));
            }
        }
        proceed();
    }

    private void start() {
        ServerMember host = members.get(world.dice(members.size()));
        ServerProcess member = host.life();
        started++;
        int dice = world.dice(9);
        if (dice < 3 && member != null && member.isUp()) {
            running.add(new Application("embedded" + started, tally, member));
        } else if (dice == 3 || dice == 4) {
            running.add(new Application("restarting" + started, world, tally, host));
        } else {
            running.add(new Application("remote" + started, world, tally, members));
        }
    }

    private void act(Application app) {
        int which = world.dice(USES_MAX);
        if (which >= app.uses.size()) {
            if (app.isRemote() && world.dice(4) == 0) {
                app.channels.forEach(channel -> channel.delayWrites(world.dice(2)));
                tally.count(RecipeEvent.LATE_WRITE);
            }
            app.uses.add(newUse(app));
        } else if (world.dice(40) == 0) {
            app.uses.get(which).close();
        } else {
            app.uses.get(which).act();
        }
    }

    private Use newUse(Application app) {
        return switch (world.dice(19)) {
            case 0 -> new LockUse(app, holds, "r-lock" + world.dice(9), someRole(), world.dice(12));
            case 1, 2, 3, 15, 16 -> new LockUse(app, holds, "r-lock" + world.dice(3), someRole(), 0);
            case 17, 18 -> new ClaimUse(app, holds, "r-id" + world.dice(2));
            case 4 -> new LeadUse(app, holds);
            case 5 -> new RegistrationUse(app, holds, Bytes.utf8("r-service/" + ++registered));
            case 6, 7, 8 -> new WatchUse(app, someRange());
            case 9, 10, 11, 12, 13 -> new OnceUse(app, onceWrites);
            default -> new ViewUse(app, someRange());
        };
    }

    private Role someRole() {
        Role permit = Role.permit(1 + world.dice(PERMITS_MAX));
        return List.of(Role.LOCK, Role.LOCK, Role.READ, permit, permit).get(world.dice(5));
    }

    private KeyRange someRange() {
        return world.dice(4) == 0 ? Holds.KEYS : KvClients.range(world);
    }

    private void fault(Application app) {
        if (!app.isRemote()) {
            return; // it has the faults of its member
        }
        SimulatedChannel channel = app.channels.get(world.dice(app.channels.size()));
        int millis = world.dice(FAULT_MILLIS_MAX);
        int dice = world.dice(20);
        if (dice == 0) {
            app.process.crash();
            tally.count(RecipeEvent.CLIENT_CRASH);
        } else if (dice < 4) {
            app.process.pause(millis);
            tally.count(RecipeEvent.CLIENT_PAUSE);
        } else if (dice < 10) {
            int directions = world.dice(3);
            for (SimulatedChannel each : dice < 6 ? app.channels : List.of(channel)) {
                each.stall(directions == 0 ? 0 : millis, directions == 1 ? 0 : millis);
            }
            tally.count(RecipeEvent.CONNECTION_STALL);
        } else {
            for (SimulatedChannel each : app.channels) {
                if (each.reset()) {
                    tally.count(RecipeEvent.CONNECTION_RESET);
                }
            }
        }
    }

    /** Delivers the messages and runs the tasks that are due, and checks the rules. Returns whether there were any. */
    boolean proceed() {
        boolean busy = false;
        for (Application app : List.copyOf(running)) {
            if (app.process.isDead()) {
                running.remove(app);
                crashed.add(app);
            } else {
                busy |= app.proceed();
                app.uses.forEach(Use::check);
                app.uses.removeIf(Use::isEnded);
            }
        }
        for (Application app : crashed) {
            busy |= app.proceed();
        }
        crashed.removeIf(app -> app.channels.stream().allMatch(SimulatedChannel::isIdle));
        holds.check();
        onceWrites.check();
        return busy;
    }

    /**
     * Ends the faults, lets all recipes recover, and closes them.
     *
     * @param await lets time pass until a condition holds, or reports the violation of a rule
     */
    void finish(BiConsumer<String, BooleanSupplier> await) {
        for (Application app : running) {
            app.process.pause(0);
            app.channels.forEach(channel -> channel.stall(0, 0));
            app.channels.forEach(channel -> channel.delayWrites(0));
            app.channels.forEach(channel -> channel.loseResponses(0));
            app.uses.forEach(Use::onRepair);
        }
        long settled = world.nanos() + FAULT_MILLIS_MAX * 1_000_000L; // keys of lost leases still look like a recovery
        await.accept("time passes", () -> world.nanos() > settled);
        await.accept(
                "each recipe recovers after repair",
                all(app -> app.uses.stream().allMatch(Use::hasRecovered)));
        running.forEach(app -> app.uses.forEach(Use::close));
        await.accept(
                "a closed recipe ends, and leaves no watcher",
                all(app -> app.uses.isEmpty() && app.channels.stream().noneMatch(SimulatedChannel::isWatching)));
        List<CompletableFuture<Void>> closing = running.stream()
                .map(app -> app.claims.close().thenCompose(closed -> app.pool.close()))
                .toList();
        await.accept("all leases are revoked", () -> closing.stream().allMatch(CompletableFuture::isDone));
        List<KeyValue> left = world
                .revisions()
                .range(Holds.KEYS, world.revisions().last())
                .stream()
                .filter(key -> !holds.overwritten.mayRemain(key))
                .toList();
        world.rules().require(left.isEmpty(), "no key is left after all applications have closed", left);
        for (Application app : running) {
            if (app.services instanceof RemoteServices remote) {
                remote.close();
            }
        }
        await.accept(
                "a closed client leaves no timer and no connection",
                all(app -> !app.process.hasTasks() && app.channels.stream().allMatch(SimulatedChannel::isIdle)));
    }

    private BooleanSupplier all(Predicate<Application> condition) {
        return () -> running.stream().allMatch(condition);
    }

    @Override
    public String toString() {
        return running.toString();
    }
}
