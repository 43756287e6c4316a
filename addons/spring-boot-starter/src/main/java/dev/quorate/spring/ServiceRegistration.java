/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.cloud.client.discovery.event.InstancePreRegisteredEvent;
import org.springframework.cloud.client.discovery.event.InstanceRegisteredEvent;
import org.springframework.cloud.client.serviceregistry.AutoServiceRegistration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.SmartLifecycle;

/**
 * Registers this application. The default lifecycle phase starts after the web server, and stops before its graceful
 * shutdown.
 */
final class ServiceRegistration implements AutoServiceRegistration, SmartLifecycle {
    private static final Log LOG = LogFactory.getLog(ServiceRegistration.class);

    private final QuorateServiceRegistry registry;
    private final OwnInstance instance;
    private final DiscoveryProperties properties;
    private final ApplicationContext context;
    private volatile boolean running;

    ServiceRegistration(
            QuorateServiceRegistry registry,
            OwnInstance instance,
            DiscoveryProperties properties,
            ApplicationContext context) {
        this.registry = registry;
        this.instance = instance;
        this.properties = properties;
        this.context = context;
    }

    @Override
    public void start() {
        if (instance.getPort() < 0) {
            LOG.info("This application is not registered: it has no web server, and no quorate.discovery.port");
            return;
        }
        context.publishEvent(new InstancePreRegisteredEvent(this, instance));
        registry.whenOffered(() -> context.publishEvent(new InstanceRegisteredEvent<>(this, properties)));
        registry.register(instance);
        running = true;
        if (!"UP".equals(registry.<String>getStatus(instance))) {
            LOG.info("This application will be offered to clients when its readiness state is ACCEPTING_TRAFFIC");
        }
    }

    @Override
    public void stop() {
        running = false;
        registry.deregister(instance);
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
        return running;
    }
}
