/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.logging;

import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;
import org.apiguardian.api.API;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.SLF4JServiceProvider;

/**
 * Creates loggers that repeat the key-value pairs of an event in its message: {@code added member id=8e9e}. The usual
 * log patterns of applications print only the message. Without a provider of SLF4J, warnings and errors go to standard
 * error. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class Logs {
    private static final boolean HAS_PROVIDER = hasProvider();

    private static volatile boolean valuesInMessages = true;

    private Logs() {}

    public static Logger of(Class<?> owner) {
        return of(owner.getName());
    }

    /** Returns the logger of a name that log configurations select, although no class has it. */
    public static Logger of(String name) {
        Logger target = HAS_PROVIDER ? LoggerFactory.getLogger(name) : new StandardErrorLogger(name);
        return new ValueLogger(target, () -> valuesInMessages);
    }

    /** Searches as SLF4J does, which would print a notice if it found none. */
    private static boolean hasProvider() {
        try {
            // The module descriptor cannot declare this, because a client runs without SLF4J.
            Logs.class.getModule().addUses(SLF4JServiceProvider.class);
            return !System.getProperty("slf4j.provider", "").isEmpty()
                    || ServiceLoader.load(SLF4JServiceProvider.class, LoggerFactory.class.getClassLoader())
                            .iterator()
                            .hasNext();
        } catch (ServiceConfigurationError e) {
            return true; // SLF4J reports the broken provider
        } catch (NoClassDefFoundError e) {
            throw new LinkageError(
                    "a member needs slf4j-api 2.0 or later. Found: " + Logger.class.getResource("Logger.class"), e);
        }
    }

    /** Sets whether messages repeat the pairs. A process whose layout prints the pairs turns this off. */
    public static void setValuesInMessages(boolean repeated) {
        valuesInMessages = repeated;
    }
}
