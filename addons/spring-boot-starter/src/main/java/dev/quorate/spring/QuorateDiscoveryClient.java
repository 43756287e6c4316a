/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import dev.quorate.Change;
import dev.quorate.Quorate;
import dev.quorate.QuorateException;
import dev.quorate.View;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import org.springframework.cloud.client.discovery.event.HeartbeatEvent;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.SmartLifecycle;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Looks services up in a {@link View}, so a lookup needs no call to the store. Thread-safe. */
final class QuorateDiscoveryClient implements DiscoveryClient, SmartLifecycle, AutoCloseable {
    private static final Log LOG = LogFactory.getLog(QuorateDiscoveryClient.class);

    private final Quorate store;
    private final String prefix;
    private final ApplicationEventPublisher events;
    private final AtomicLong published = new AtomicLong(); // gateways ignore an event unless its value is new
    private volatile @Nullable Heartbeats heartbeats; // null unless the context runs
    private @Nullable View view; // guarded by this
    private volatile @Nullable Map<String, List<ServiceInstance>> services; // null while there is no view

    QuorateDiscoveryClient(Quorate store, String prefix, ApplicationEventPublisher events) {
        this.events = events;
        this.store = store;
        this.prefix = prefix;
    }

    @Override
    public String description() {
        return "Quorate, prefix " + prefix;
    }

    @Override
    public List<ServiceInstance> getInstances(String service) {
        return services().getOrDefault(service, List.of());
    }

    @Override
    public List<String> getServices() {
        return List.copyOf(services().keySet());
    }

    private Map<String, List<ServiceInstance>> services() {
        Map<String, List<ServiceInstance>> known = services;
        return known == null ? index(open()) : known;
    }

    private synchronized View open() {
        if (view != null) {
            return view;
        }
        View opened = store.view(prefix, this::changed);
        view = opened;
        // A view outlasts outages. If it fails, the library logs why, and the next lookup opens another.
        var _ = opened.ended().whenComplete((closed, failure) -> forget(failure != null));
        return opened;
    }

    private synchronized void forget(boolean failed) {
        if (failed) {
            view = null;
            services = null;
        }
    }

    private synchronized void changed(List<Change> changes) {
        for (Change change : changes) {
            if (!change.deleted() && parse(change.key(), change.text()).isEmpty()) {
                LOG.warn("Service discovery ignores the key " + change.key() + ". Delete it, or give it the form "
                        + prefix + ServiceAddress.FORMAT);
            }
        }
        if (view != null) {
            index(view);
        }
        if (heartbeats != null) {
            heartbeats.changed();
        }
    }

    private synchronized Map<String, List<ServiceInstance>> index(View source) {
        Map<String, List<ServiceInstance>> next = source.snapshot().entries().stream()
                .flatMap(entry -> parse(entry.key(), entry.text()).stream())
                .collect(Collectors.groupingBy(
                        ServiceInstance::getServiceId,
                        () -> new TreeMap<>(String.CASE_INSENSITIVE_ORDER),
                        Collectors.toUnmodifiableList()));
        services = next;
        return next;
    }

    private Optional<ServiceInstance> parse(String key, String value) {
        return ServiceAddress.parse(key.substring(prefix.length()), value);
    }

    /** Opens the view before the first request, which may come during an outage. */
    @Override
    public synchronized void start() {
        try {
            index(open());
        } catch (QuorateException e) {
            throw new QuorateSettingsException(
                    "Service discovery cannot read " + prefix + ": " + e.getMessage(),
                    "Check that the store is available, and that quorate.user may read this prefix.");
        }
        if (heartbeats == null) {
            heartbeats =
                    new Heartbeats(() -> events.publishEvent(new HeartbeatEvent(this, published.incrementAndGet())));
            heartbeats.start();
        }
    }

    /** Keeps the view, for the requests that are still running. */
    @Override
    public synchronized void stop(Runnable stopped) {
        if (heartbeats == null) {
            stopped.run();
        } else {
            heartbeats.stop(stopped);
            heartbeats = null;
        }
    }

    @Override
    public void stop() {
        stop(() -> {});
    }

    @Override
    public boolean isRunning() {
        return heartbeats != null;
    }

    @Override
    public int getPhase() {
        return 0; // before the web server
    }

    @Override
    public synchronized void close() {
        stop();
        if (view != null) {
            view.close();
        }
    }

    /** The load balancer asks only reactive clients if WebFlux is on the class path, even for blocking requests. */
    static final class Reactive implements ReactiveDiscoveryClient {
        private final QuorateDiscoveryClient blocking;

        Reactive(QuorateDiscoveryClient blocking) {
            this.blocking = blocking;
        }

        @Override
        public String description() {
            return blocking.description();
        }

        @Override
        public Flux<ServiceInstance> getInstances(String service) {
            return services().flatMapIterable(all -> all.getOrDefault(service, List.of()));
        }

        @Override
        public Flux<String> getServices() {
            return services().flatMapIterable(Map::keySet);
        }

        /** Stays on the caller's thread, which keeps lookups in order, unless it must block to open the view. */
        private Mono<Map<String, List<ServiceInstance>>> services() {
            return Mono.defer(() -> Mono.justOrEmpty(Optional.ofNullable(blocking.services)))
                    .switchIfEmpty(Mono.fromSupplier(blocking::services).subscribeOn(Schedulers.boundedElastic()));
        }
    }
}
