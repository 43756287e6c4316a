/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log;

import org.apiguardian.api.API;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates loggers that repeat the key-value pairs of an event in its message: {@code added member id=8e9e}. The usual
 * log patterns of applications print only the message. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class Logs {
    private static volatile boolean valuesInMessages = true;

    private Logs() {}

    public static Logger of(Class<?> owner) {
        return of(owner.getName());
    }

    /** Returns the logger of a name that log configurations select, although no class has it. */
    public static Logger of(String name) {
        return new ValueLogger(LoggerFactory.getLogger(name), () -> valuesInMessages);
    }

    /** Sets whether messages repeat the pairs. A process whose layout prints the pairs turns this off. */
    public static void setValuesInMessages(boolean repeated) {
        valuesInMessages = repeated;
    }
}
