/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.junit;

import dev.quorate.Quorate;
import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolutionException;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.commons.support.HierarchyTraversalMode;

/** Resolves the parameters of a {@link QuorateTest}, and closes its store. */
final class QuorateExtension implements BeforeEachCallback, AfterEachCallback, ParameterResolver {
    private static final ExtensionContext.Namespace NAMESPACE =
            ExtensionContext.Namespace.create(QuorateExtension.class);
    private static final Set<Class<?>> TYPES = Set.of(Quorate.class, TestCluster.class, TestCertificate.class);

    @Override
    public void beforeEach(ExtensionContext context) {
        context.getStore(NAMESPACE).put(Fixture.class, new Fixture(options(context), parameters(context)));
    }

    @Override
    public void afterEach(ExtensionContext context) {
        Fixture fixture = context.getStore(NAMESPACE).remove(Fixture.class, Fixture.class);
        if (fixture != null) {
            fixture.close();
        }
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return TYPES.contains(parameter.getParameter().getType())
                || parameter.getParameter().isAnnotationPresent(Endpoint.class)
                || parameter.getParameter().isAnnotationPresent(Members.class);
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        Fixture fixture = context.getStore(NAMESPACE).get(Fixture.class, Fixture.class);
        if (fixture == null) {
            throw new ParameterResolutionException("each test has its own store, so "
                    + parameter.getDeclaringExecutable().getName()
                    + " cannot have one. Move the parameter to the test or to a @BeforeEach method;"
                    + " to share a store between tests, call TestCluster.start");
        }
        return fixture.resolve(parameter.getParameter());
    }

    /** Returns the nearest annotation. */
    private static QuorateTest options(ExtensionContext test) {
        return Stream.iterate(
                        Optional.of(test),
                        Optional::isPresent,
                        each -> each.orElseThrow().getParent())
                .flatMap(each ->
                        AnnotationSupport.findAnnotation(each.orElseThrow().getElement(), QuorateTest.class).stream())
                .findFirst()
                .orElseThrow();
    }

    /** Returns the parameters of all methods that run for a test, because the first of them starts the store. */
    private static List<Parameter> parameters(ExtensionContext context) {
        List<Method> methods = new ArrayList<>(List.of(context.getRequiredTestMethod()));
        for (Object instance : context.getRequiredTestInstances().getAllInstances()) {
            for (var kind : List.of(BeforeEach.class, AfterEach.class)) {
                methods.addAll(AnnotationSupport.findAnnotatedMethods(
                        instance.getClass(), kind, HierarchyTraversalMode.TOP_DOWN));
            }
        }
        return methods.stream()
                .flatMap(method -> Stream.of(method.getParameters()))
                .toList();
    }
}
