/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.seed;

import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Adds the seed to the stack trace of each failed test. JUnit's automatic detection of extensions registers it. */
public final class SeedReport implements AfterEachCallback {
    /** Called by JUnit. */
    public SeedReport() {}

    @Override
    public void afterEach(ExtensionContext context) {
        context.getExecutionException().ifPresent(failure -> {
            AssertionError seed = new AssertionError("ran with " + TestSeed.option(TestSeed.VALUE));
            seed.setStackTrace(new StackTraceElement[0]);
            failure.addSuppressed(seed);
        });
    }
}
