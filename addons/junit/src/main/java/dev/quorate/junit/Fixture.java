/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.junit;

import dev.quorate.Quorate;
import java.lang.reflect.Parameter;
import java.net.URI;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.ParameterResolutionException;

/** The store of one test. It starts when the first parameter is resolved. */
final class Fixture implements AutoCloseable {
    private final TestCluster.Builder builder = TestCluster.builder();
    private final boolean canFail;
    private @Nullable TestCluster cluster;
    private @Nullable Quorate client;

    Fixture(QuorateTest options, List<Parameter> parameters) {
        parameters.forEach(parameter -> check(parameter, options));
        List<Integer> sizes = parameters.stream()
                .flatMap(parameter -> Stream.ofNullable(parameter.getAnnotation(Members.class)))
                .map(Members::value)
                .distinct()
                .toList();
        refuseIf(sizes.size() > 1, "a test has one cluster, but its parameters ask for @Members " + sizes);
        sizes.forEach(builder::members);
        canFail = parameters.stream().anyMatch(parameter -> parameter.getType() == TestCluster.class);
        if (!canFail) {
            builder.inMemory();
        }
        if (parameters.stream().anyMatch(parameter -> parameter.isAnnotationPresent(Endpoint.class))) {
            builder.endpoints();
        }
        if (options.tls()) {
            builder.tls();
        }
        for (QuorateTest.User user : options.users()) {
            builder.user(user.name(), user.password(), user.prefix());
        }
        for (String setting : options.settings()) {
            int equals = setting.indexOf('=');
            refuseIf(equals <= 0, "a setting of @QuorateTest has the form NAME=VALUE, unlike \"" + setting + "\"");
            builder.setting(setting.substring(0, equals), setting.substring(equals + 1));
        }
    }

    private static void check(Parameter parameter, QuorateTest options) {
        Class<?> type = parameter.getType();
        String name = parameter.getParameterizedType().getTypeName();
        refuseIf(
                parameter.isAnnotationPresent(Endpoint.class)
                        && type != URI.class
                        && type != String.class
                        && !name.equals("java.util.List<java.net.URI>"),
                "@Endpoint needs a parameter of type URI, List<URI> or String, not " + name);
        refuseIf(
                parameter.isAnnotationPresent(Members.class) && type != TestCluster.class,
                "@Members needs a parameter of type TestCluster, not " + name);
        refuseIf(type == TestCertificate.class && !options.tls(), "a TestCertificate needs @QuorateTest(tls = true)");
    }

    private static void refuseIf(boolean wrong, String message) {
        if (wrong) {
            throw new ParameterResolutionException(message);
        }
    }

    synchronized Object resolve(Parameter parameter) {
        if (cluster == null) {
            cluster = builder.start();
        }
        Class<?> type = parameter.getType();
        if (type == Quorate.class) {
            if (client == null) {
                // If no member can fail, only a slow machine or a debugger could exceed the time limit.
                client = canFail ? cluster.client() : cluster.client(options -> options.timeLimit(Waits.LIMIT));
            }
            return client;
        } else if (type == TestCluster.class) {
            return cluster;
        } else if (type == TestCertificate.class) {
            return cluster.certificate();
        }
        List<URI> endpoints = cluster.endpoints();
        if (type == String.class) {
            return endpoints.stream().map(URI::toString).collect(Collectors.joining(","));
        }
        return type == URI.class ? endpoints.get(0) : endpoints;
    }

    @Override
    public synchronized void close() {
        if (cluster != null) {
            cluster.close();
        }
    }
}
