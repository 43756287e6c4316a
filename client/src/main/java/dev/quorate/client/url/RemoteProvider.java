/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client.url;

import dev.quorate.client.RemoteServices;
import dev.quorate.client.RemoteSettings;
import dev.quorate.client.grpc.GrpcSettings;
import dev.quorate.client.grpc.GrpcThreads;
import dev.quorate.recipe.FullHeap;
import dev.quorate.recipe.WorkLog;
import dev.quorate.spi.Store;
import dev.quorate.spi.StoreOptions;
import dev.quorate.spi.StoreProvider;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.apiguardian.api.API;

/** Creates the client of a list of endpoints. */
@API(status = API.Status.INTERNAL)
public final class RemoteProvider implements StoreProvider {
    public RemoteProvider() {}

    @Override
    public Set<String> schemes() {
        return Set.of("http", "https");
    }

    @Override
    public Store open(String url, StoreOptions options) {
        options.requireNoOwnMember();
        List<String> endpoints = endpoints(url);
        boolean tls = endpoints.get(0).startsWith("https:");
        if (!tls && options.tls().isSet()) {
            throw new IllegalArgumentException("TLS options have no effect on http://; use https://");
        }
        GrpcSettings usual = GrpcSettings.DEFAULTS;
        ClientKeys keys = new ClientKeys(options.tls());
        System.Logger log = System.getLogger(RemoteServices.class.getName());
        Supplier<ServerTrust> trust = tls ? ServerTrust.of(options.tls(), log) : null;
        Supplier<GrpcSettings> grpc = () -> new GrpcSettings(
                keys.read(),
                trust == null ? List.of() : List.of(trust.get()),
                usual.connectTimeout(),
                usual.pings(),
                Integer.MAX_VALUE, // the server decides, as an embedded one does
                usual.receiveBytesMax());
        RemoteSettings settings = RemoteSettings.defaults()
                .withTimeLimit(options.timeLimit())
                .withCredentials(new RemoteSettings.Credentials(options.user(), "", "", () -> password(options)))
                .withWarnings(warning -> WorkLog.print(log.getName(), System.Logger.Level.WARNING, warning, null))
                .withScheduler(options.scheduler());
        EarlyClasses.initialize();
        GrpcThreads threads = new GrpcThreads();
        RemoteServices services;
        try {
            services = RemoteServices.create(
                    endpoints, each -> threads.channel(each, grpc, options.scheduler()), settings);
        } catch (RuntimeException e) {
            threads.close();
            throw e;
        }
        if (!options.followInterval().isZero()) {
            services.addMembers(options.followInterval());
        }
        options.scheduler().afterFullHeap(() -> services.disconnect(FullHeap.failure()));
        Runnable closer = () -> {
            try (threads) {
                services.close();
            }
        };
        return new Store(services, services::withTimeLimit, closer, services::outage)
                .withProbed(services.failingWithoutLeader());
    }

    /** Asks the code of the user, which may block, on a thread of its own. */
    private static CompletableFuture<String> password(StoreOptions options) {
        CompletableFuture<String> password = CompletableFuture.supplyAsync(options.password(), task -> {
            Thread thread = new Thread(task, "quorate-password");
            thread.setDaemon(true);
            thread.start();
        });
        // orTimeout would start a thread of the JDK that never ends.
        Future<?> timer = options.scheduler()
                .schedule(
                        () -> password.completeExceptionally(new TimeoutException()),
                        options.timeLimit().toNanos());
        var _ = password.whenComplete((text, failure) -> timer.cancel(false));
        return password;
    }

    private static List<String> endpoints(String url) {
        if (url.contains("@")) {
            throw new IllegalArgumentException("the URL must not contain a user; pass it to the builder");
        }
        List<String> endpoints = new ArrayList<>();
        for (String written : url.split(",", -1)) {
            String endpoint = written.strip().toLowerCase(Locale.ROOT).replaceFirst("/$", "");
            if (!endpoint.matches("https?://(\\[[\\w:.%]+]|[\\w.-]+):[0-9]{1,5}")) {
                throw new IllegalArgumentException("endpoint " + (endpoints.size() + 1)
                        + " of the URL is not of the form http[s]://host:port, without a path or parameters");
            } else if (endpoint.startsWith("https:") != url.startsWith("https:")) {
                throw new IllegalArgumentException("the URL mixes http:// and https://");
            }
            endpoints.add(endpoint);
        }
        return endpoints;
    }
}
