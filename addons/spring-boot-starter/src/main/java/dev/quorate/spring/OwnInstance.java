/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import java.net.InetAddress;
import java.net.URI;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.cloud.commons.util.InetUtils;
import org.springframework.context.ApplicationContext;

/**
 * This application as a service instance. Its address comes from properties, because the web server is optional. Its
 * port is -1 until that server has started.
 */
final class OwnInstance implements Registration {
    private final DiscoveryProperties properties;
    private final ApplicationContext context;
    private final Map<String, String> metadata;
    private volatile String host;

    OwnInstance(DiscoveryProperties properties, ApplicationContext context) {
        this.properties = properties;
        this.context = context;
        metadata = Collections.synchronizedMap(new LinkedHashMap<>(properties.metadata()));
        host = properties.host();
    }

    private Binder binder() {
        return Binder.get(context.getEnvironment());
    }

    @Override
    public String getServiceId() {
        return binder().bind("spring.application.name", String.class).orElse("");
    }

    @Override
    public String getInstanceId() {
        return ServiceAddress.hostAndPort(this);
    }

    @Override
    public String getHost() {
        if (host.isEmpty()) {
            InetAddress address =
                    binder().bind("server.address", InetAddress.class).orElse(null);
            if (address == null || address.isAnyLocalAddress()) {
                address = context.getBean(InetUtils.class).findFirstNonLoopbackAddress();
            }
            // The zone of an IPv6 address has no meaning on another machine.
            host = address == null ? "" : address.getHostAddress().replaceFirst("%.*", "");
        }
        return ServiceAddress.bracketed(host);
    }

    @Override
    public int getPort() {
        return Objects.requireNonNullElseGet(
                properties.port(),
                () -> binder().bind("local.server.port", Integer.class).orElse(-1));
    }

    @Override
    public boolean isSecure() {
        return Objects.requireNonNullElseGet(
                properties.secure(),
                () -> binder().bind("server.ssl", Bindable.mapOf(String.class, Object.class))
                                .isBound()
                        && binder().bind("server.ssl.enabled", Boolean.class).orElse(true));
    }

    @Override
    public URI getUri() {
        return URI.create((isSecure() ? "https://" : "http://") + (getPort() < 0 ? getHost() : getInstanceId()));
    }

    /** Changes take effect at the next registration. */
    @Override
    public Map<String, String> getMetadata() {
        return metadata;
    }
}
