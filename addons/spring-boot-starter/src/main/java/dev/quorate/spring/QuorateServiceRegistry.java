/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import dev.quorate.Quorate;
import dev.quorate.QuorateException;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.cloud.client.serviceregistry.ServiceRegistry;
import org.springframework.context.ApplicationListener;

/** Keeps a key for each registration whose status is UP, and for the application's own only while it is ready. */
final class QuorateServiceRegistry
        implements ServiceRegistry<Registration>, ApplicationListener<AvailabilityChangeEvent<?>> {
    private static final Log LOG = LogFactory.getLog(QuorateServiceRegistry.class);
    private static final String UP = "UP";
    private static final String OUT_OF_SERVICE = "OUT_OF_SERVICE";
    private static final String DOWN = "DOWN";

    private final Quorate store;
    private final String prefix;
    private final Executor retries = Retries.after(1000, "quorate-registry");
    private final Executor listeners = Retries.after(1, "quorate-registered");
    private final Map<String, Offer> offers = new HashMap<>(); // guarded by this, like the fields below and each offer
    private final Map<String, String> withdrawn = new HashMap<>(); // each status other than UP
    private boolean ready;
    private @Nullable Runnable whenOffered;

    private static final class Offer {
        final Registration registration;
        String value = "";
        String written = "";
        dev.quorate.@Nullable Registration key;
        boolean everWritten;
        boolean failing;

        Offer(Registration registration) {
            this.registration = registration;
        }
    }

    QuorateServiceRegistry(Quorate store, String prefix) {
        this.store = store;
        this.prefix = prefix;
    }

    /** The application keeps its status when its port becomes known or changes. */
    private static String identity(Registration registration, String name) {
        return registration instanceof OwnInstance ? "" : name;
    }

    /** Returns the name under which an instance has registered. Its properties may have changed since. */
    private synchronized String registeredName(Registration registration, String current) {
        List<String> names = offers.entrySet().stream()
                .filter(offer -> offer.getValue().registration.equals(registration))
                .map(Map.Entry::getKey)
                .toList();
        return names.isEmpty() || names.contains(current) ? current : names.getFirst();
    }

    /** Sets a callback that runs once, when the application's own key exists. */
    synchronized void whenOffered(Runnable callback) {
        whenOffered = callback;
    }

    /** Runs the application's listeners, so the caller must not hold the lock. */
    private void announce() {
        Runnable callback;
        synchronized (this) {
            callback = whenOffered;
            if (callback == null
                    || offers.values().stream()
                            .noneMatch(offer -> offer.registration instanceof OwnInstance && offer.key != null)) {
                return;
            }
            whenOffered = null;
        }
        callback.run();
    }

    @Override
    public void register(@Nullable Registration registration) {
        Objects.requireNonNull(registration, "registration");
        String value = ServiceAddress.value(registration);
        String name = ServiceAddress.key(registration);
        synchronized (this) {
            if (registration instanceof OwnInstance && !offers.containsKey(name)) {
                remove(registration, name); // under a former name
            }
            offers.computeIfAbsent(name, key -> new Offer(registration)).value = value;
            update(name);
        }
        announce();
    }

    @Override
    public void deregister(@Nullable Registration registration) {
        Objects.requireNonNull(registration, "registration");
        remove(registration, ServiceAddress.key(registration));
    }

    private synchronized void remove(Registration registration, String current) {
        String name = registeredName(registration, current);
        Offer offer = offers.remove(name);
        if (offer != null) {
            write(name, offer, "");
        }
    }

    @Override
    public void setStatus(Registration registration, String status) {
        String name = status.strip().toUpperCase(Locale.ROOT);
        if (!List.of(UP, OUT_OF_SERVICE, DOWN).contains(name)) {
            throw new IllegalArgumentException("The status must be UP, OUT_OF_SERVICE or DOWN");
        }
        String key = registeredName(registration, ServiceAddress.key(registration));
        synchronized (this) {
            withdrawn.compute(identity(registration, key), (same, former) -> name.equals(UP) ? null : name);
            update(key);
        }
        announce();
    }

    /** Returns UP only for an instance that clients are offered. */
    @Override
    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // the signature is Spring Cloud's
    public synchronized <T> T getStatus(Registration registration) {
        String name = registeredName(registration, ServiceAddress.key(registration));
        Offer offer = offers.get(name);
        return (T) withdrawn.getOrDefault(
                identity(registration, name), offer == null ? DOWN : offer.key == null ? OUT_OF_SERVICE : UP);
    }

    @Override
    public void onApplicationEvent(AvailabilityChangeEvent<?> event) {
        if (event.getState() instanceof ReadinessState state) {
            setReady(state == ReadinessState.ACCEPTING_TRAFFIC);
            announce();
        }
    }

    synchronized void setReady(boolean now) {
        ready = now;
        List.copyOf(offers.keySet()).forEach(this::update);
    }

    /**
     * Writes or deletes the key of an instance, and retries in the background if that fails. If the very first attempt
     * fails with a permanent error, it throws instead, because the settings are probably wrong.
     */
    private synchronized void update(String name) {
        Offer offer = offers.get(name);
        if (offer == null) {
            return;
        }
        boolean offered = !withdrawn.containsKey(identity(offer.registration, name))
                && (ready || !(offer.registration instanceof OwnInstance));
        try {
            write(name, offer, offered ? offer.value : "");
            offer.failing = false;
        } catch (QuorateException e) {
            String failure = "Cannot register " + prefix + name + ": " + e.getMessage();
            if (!offer.everWritten && !offer.failing && !Retries.mayPass(e)) {
                throw new QuorateSettingsException(
                        failure, "Check that quorate.user may write this key, and that the store has room.");
            } else if (!offer.failing) {
                LOG.warn(failure + ". Retrying");
            }
            offer.failing = true;
            retries.execute(() -> {
                update(name);
                if (offer.registration instanceof OwnInstance) {
                    listeners.execute(
                            () -> ConfigFollower.guarded("A listener of the registration has failed", this::announce));
                }
            });
        }
    }

    private void write(String name, Offer offer, String wanted) {
        if (wanted.equals(offer.written)) {
            return;
        } else if (offer.key != null && !wanted.isEmpty()) {
            offer.key.set(wanted);
        } else if (offer.key != null) {
            offer.key.close();
            offer.key = null;
            LOG.info("Deregistered " + prefix + name);
        } else {
            offer.key = store.registration(prefix + name, wanted);
            offer.everWritten = true;
            LOG.info("Registered " + prefix + name);
        }
        offer.written = wanted;
    }

    @Override
    public synchronized void close() {
        offers.forEach((name, offer) -> write(name, offer, ""));
        offers.clear();
    }
}
