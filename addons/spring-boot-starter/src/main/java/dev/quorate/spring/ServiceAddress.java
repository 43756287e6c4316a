/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.springframework.cloud.client.DefaultServiceInstance;
import org.springframework.cloud.client.ServiceInstance;

/** The stored form of a service instance. Its key is {@code SERVICE/INSTANCE}, and its query holds the metadata. */
final class ServiceAddress {
    static final String FORMAT = "SERVICE/INSTANCE = [http[s]://]HOST:PORT[?NAME=VALUE&...]";

    private static final Pattern KEY = Pattern.compile("([^/]+)/(.+)");
    /** {@link java.net.URI} would reject the underscores that the host names of containers can have. */
    private static final Pattern VALUE =
            Pattern.compile("(?:(https?)://)?([\\w.-]+|\\[[0-9a-fA-F:.]+]):([1-9][0-9]{0,4})/?(?:\\?(.+))?");

    private ServiceAddress() {}

    static String bracketed(String host) {
        return host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host;
    }

    static String hostAndPort(ServiceInstance instance) {
        return bracketed(instance.getHost()) + ":" + instance.getPort();
    }

    static String key(ServiceInstance instance) {
        return instance.getServiceId() + "/"
                + Objects.requireNonNullElse(instance.getInstanceId(), hostAndPort(instance));
    }

    /** Returns the value of an instance, or throws if clients could not find it. */
    static String value(ServiceInstance instance) {
        String service = Objects.requireNonNullElse(instance.getServiceId(), "");
        Map<String, String> metadata = Objects.requireNonNullElse(instance.getMetadata(), Map.of());
        String value = format(instance.isSecure(), hostAndPort(instance), metadata);
        if (service.isEmpty()
                || service.contains("/")
                || parse(key(instance), value).isEmpty()) {
            throw new QuorateSettingsException(
                    "Cannot register the service \"" + service + "\" at " + hostAndPort(instance),
                    "Set spring.application.name to a name without a slash, and check quorate.discovery.host and"
                            + " quorate.discovery.port.");
        }
        return value;
    }

    private static String format(boolean secure, String hostAndPort, Map<String, String> metadata) {
        StringJoiner query = new StringJoiner("&", "?", "").setEmptyValue("");
        metadata.forEach(
                (name, value) -> query.add(URLEncoder.encode(name, UTF_8) + "=" + URLEncoder.encode(value, UTF_8)));
        return (secure ? "https://" : "http://") + hostAndPort + query;
    }

    /** Returns the instance of a key without its prefix, or empty if the key or the value is malformed. */
    static Optional<ServiceInstance> parse(String key, String value) {
        Matcher names = KEY.matcher(key);
        Matcher address = VALUE.matcher(value.strip());
        if (!names.matches() || !address.matches() || Integer.parseInt(address.group(3)) > 65_535) {
            return Optional.empty();
        }
        try {
            Map<String, String> metadata = new TreeMap<>();
            for (String pair :
                    address.group(4) == null ? new String[0] : address.group(4).split("&", -1)) {
                String[] parts = pair.split("=", 2);
                metadata.put(
                        URLDecoder.decode(parts[0], UTF_8), parts.length < 2 ? "" : URLDecoder.decode(parts[1], UTF_8));
            }
            ServiceInstance instance = new DefaultServiceInstance(
                    names.group(2),
                    names.group(1),
                    address.group(2),
                    Integer.parseInt(address.group(3)),
                    "https".equals(address.group(1)),
                    metadata);
            var _ = instance.getUri(); // rejects an invalid IPv6 address
            return Optional.of(instance);
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }
}
