/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.HoldCalls;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.GrantsResponse;
import dev.quorate.api.model.LeaseGrantResponse;
import dev.quorate.api.seed.Tally;
import dev.quorate.client.RemoteServices;
import dev.quorate.client.RemoteSettings;
import dev.quorate.guest.ReplaceableServices;
import dev.quorate.recipe.ClaimPool;
import dev.quorate.recipe.Claims;
import dev.quorate.recipe.Turns;
import dev.quorate.recipe.WorkLog;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** A program that uses recipes, with the remote client or with the services of a member that it embeds. */
final class Application {
    final String name;
    final ServerWorld world;
    final Tally<RecipeEvent> tally;
    final ClientProcess process;
    final Turns turns;
    final Services services;
    final ClaimPool pool;
    final Claims claims;
    final List<SimulatedChannel> channels = new ArrayList<>();
    final List<Use> uses = new ArrayList<>();
    final List<Long> spareLeases = new ArrayList<>();
    private Runnable follower = () -> {};
    private @Nullable ServerProcess attached;

    /** Starts a remote client of all members. */
    Application(String name, ServerWorld world, Tally<RecipeEvent> tally, List<ServerMember> members) {
        this.name = name;
        this.world = world;
        this.tally = tally;
        process = new ClientProcess(world);
        turns = new Turns(process);
        List<String> urls = members.stream()
                .map(member -> ServerSettings.clientUrl(member.id()))
                .toList();
        members.forEach(member -> channels.add(new SimulatedChannel(world, process, member, tally)));
        services = RemoteServices.create(
                urls,
                url -> channels.get(urls.indexOf(url)),
                RemoteSettings.defaults()
                        .withScheduler(process)
                        .withTimeLimit(Duration.ofSeconds(1L + world.dice(5)))
                        .withRoundRobin(world.dice(4) == 0));
        pool = newPool(services, process);
        claims = newClaims();
    }

    /** Starts a program in the process of a member. Its recipes run on the threads of that member. */
    Application(String name, Tally<RecipeEvent> tally, ServerProcess member) {
        this.name = name;
        this.tally = tally;
        world = member.world();
        process = new ClientProcess(member);
        turns = new Turns(process);
        services = member.services();
        pool = newPool(services, process);
        claims = newClaims();
    }

    /** Starts a program that outlives its member, as one does whose store restarts the member. */
    Application(String name, ServerWorld world, Tally<RecipeEvent> tally, ServerMember member) {
        this.name = name;
        this.world = world;
        this.tally = tally;
        process = new ClientProcess(world);
        turns = new Turns(process);
        ReplaceableServices replaceable = new ReplaceableServices();
        services = replaceable.services();
        pool = newPool(services, process);
        claims = newClaims();
        detach(replaceable);
        follower = () -> follow(member.life(), replaceable);
    }

    /** A pause of the member counts as a restart too, since this process does not pause with it. */
    private void follow(@Nullable ServerProcess life, ReplaceableServices replaceable) {
        if (attached != null && !attached.isUp()) {
            attached = null;
            detach(replaceable);
            tally.count(RecipeEvent.EMBEDDED_RESTART);
        }
        if (attached == null && life != null && life.isUp()) {
            attached = life;
            replaceable.attach(life.services());
        }
    }

    private static void detach(ReplaceableServices replaceable) {
        replaceable.detach(new EtcdException(StatusCode.UNAVAILABLE, "the member restarts"), "");
    }

    /** Returns whether the program can run. Called before each of its tasks. */
    boolean prepare() {
        follower.run();
        return process.isRunning();
    }

    /** Returns a pool whose grants are noted in {@link #spareLeases}. */
    private ClaimPool newPool(Services plain, ClientProcess scheduler) {
        Leases leases = plain.leases();
        Class<?>[] ports = leases instanceof HoldCalls
                ? new Class<?>[] {Leases.class, HoldCalls.class}
                : new Class<?>[] {Leases.class};
        Object noting = Proxy.newProxyInstance(Leases.class.getClassLoader(), ports, (self, method, arguments) -> {
            Object result = method.invoke(plain.leases(), arguments);
            return method.getName().startsWith("grant")
                    ? ((CompletableFuture<?>) result).thenApply(this::noteSpares)
                    : result;
        });
        InvocationHandler withLeases = (self, method, arguments) ->
                method.getName().equals("leases") ? noting : method.invoke(plain, arguments);
        return ClaimPool.of(proxy(Services.class, withLeases), scheduler);
    }

    private Object noteSpares(Object response) {
        List<LeaseGrantResponse> all =
                response instanceof GrantsResponse batch ? batch.leases() : List.of((LeaseGrantResponse) response);
        all.forEach(granted -> spareLeases.add(granted.id()));
        return response;
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    private Claims newClaims() {
        return new Claims(process, 2L + world.dice(4), false, new WorkLog(process, null), pool, turns.place());
    }

    boolean isRemote() {
        return services instanceof RemoteServices;
    }

    /** Delivers the messages and runs the tasks that are due. Returns whether there were any. */
    boolean proceed() {
        boolean busy = false;
        for (SimulatedChannel channel : channels) {
            busy |= channel.deliver();
        }
        for (int i = 0; i < 10 && prepare() && process.runOne(); i++) {
            busy = true;
        }
        return busy;
    }

    /** Passes an outcome to a task of the process, like the executor of the library. */
    <T> void when(CompletionStage<T> stage, BiConsumer<T, @Nullable Throwable> then) {
        var _ = stage.whenComplete((value, failure) -> process.after(0, () -> then.accept(value, failure)));
    }

    /** Checks a rule, unless the process has ended: its member may call back while it stops. */
    void require(boolean holds, String rule, @Nullable Object... values) {
        if (!holds && !process.isDead()) {
            throw world.rules().violated(rule, name, Arrays.toString(values));
        }
    }

    @Override
    public String toString() {
        return name + uses;
    }
}
