/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.harness;

import java.lang.reflect.Method;
import java.util.List;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.opentest4j.TestAbortedException;

/** Reports a test factory whose assumption fails as one skipped test. Maven would leave it out of its counts. */
public final class SkippedFactories implements InvocationInterceptor {
    @Override
    @SuppressWarnings("unchecked") // JUnit accepts a list from any factory
    public <T> T interceptTestFactoryMethod(
            Invocation<T> factory, ReflectiveInvocationContext<Method> method, ExtensionContext context)
            throws Throwable {
        try {
            return factory.proceed();
        } catch (TestAbortedException skipped) {
            return (T) List.of(DynamicTest.dynamicTest(context.getDisplayName(), () -> {
                throw skipped;
            }));
        }
    }
}
