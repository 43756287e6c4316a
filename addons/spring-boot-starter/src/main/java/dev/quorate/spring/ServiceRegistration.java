/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import dev.quorate.Quorate;
import dev.quorate.QuorateException;
import dev.quorate.Subscription;
import java.net.InetAddress;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.cloud.client.discovery.event.InstanceRegisteredEvent;
import org.springframework.cloud.commons.util.InetUtils;
import org.springframework.context.ApplicationContext;
import org.springframework.context.SmartLifecycle;

/**
 * Registers this application as a service instance. The default lifecycle phase starts after the web server, and stops
 * before its graceful shutdown. The web server's own types have a different package in each version of Boot, so its
 * address comes from properties.
 */
final class ServiceRegistration implements SmartLifecycle {
    private static final Log LOG = LogFactory.getLog(ServiceRegistration.class);

    private final Quorate store;
    private final DiscoveryProperties properties;
    private final ApplicationContext context;
    private volatile @Nullable Subscription registered;

    ServiceRegistration(Quorate store, DiscoveryProperties properties, ApplicationContext context) {
        this.store = store;
        this.properties = properties;
        this.context = context;
    }

    @Override
    public void start() {
        Binder binder = Binder.get(context.getEnvironment());
        int port = Objects.requireNonNullElseGet(
                properties.port(),
                () -> binder.bind("local.server.port", Integer.class).orElse(-1));
        if (port < 0) {
            LOG.info("This application is not registered: it has no web server, and no quorate.discovery.port");
            return;
        }
        String service = binder.bind("spring.application.name", String.class).orElse("");
        String host = properties.host().isEmpty() ? ownHost(binder) : properties.host();
        String address = (host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host) + ":" + port;
        boolean secure = Objects.requireNonNullElseGet(
                properties.secure(),
                () -> binder.bind("server.ssl", Bindable.mapOf(String.class, Object.class))
                                .isBound()
                        && binder.bind("server.ssl.enabled", Boolean.class).orElse(true));
        String key = service + "/" + address;
        String value = ServiceAddress.format(secure, address, properties.metadata());
        if (service.contains("/") || ServiceAddress.parse(key, value).isEmpty()) {
            throw new QuorateSettingsException(
                    "Cannot register the service \"" + service + "\" at " + address,
                    "Set spring.application.name to a name without a slash, and check quorate.discovery.host and"
                            + " quorate.discovery.port.");
        }
        try {
            registered = store.register(properties.prefix() + key, value);
        } catch (QuorateException e) {
            throw new QuorateSettingsException(
                    "Cannot register " + properties.prefix() + key + ": " + e.getMessage(),
                    "Check that the store is available, and that quorate.user may write this key.");
        }
        LOG.info("Registered " + properties.prefix() + key);
        context.publishEvent(new InstanceRegisteredEvent<>(this, properties)); // for Spring Cloud's health indicator
    }

    private String ownHost(Binder binder) {
        InetAddress address = binder.bind("server.address", InetAddress.class).orElse(null);
        if (address == null || address.isAnyLocalAddress()) {
            address = context.getBean(InetUtils.class).findFirstNonLoopbackAddress();
        }
        // The zone of an IPv6 address has no meaning on another machine.
        return address == null ? "" : address.getHostAddress().replaceFirst("%.*", "");
    }

    @Override
    public void stop() {
        Subscription ending = registered;
        registered = null;
        if (ending != null) {
            ending.close();
        }
    }

    /** Keeps the web server open until the views of the clients have dropped this instance. */
    @Override
    public void stop(Runnable stopped) {
        stop();
        CompletableFuture.delayedExecutor(properties.shutdownDelay().toMillis(), TimeUnit.MILLISECONDS, Runnable::run)
                .execute(stopped);
    }

    @Override
    public boolean isRunning() {
        return registered != null;
    }
}
