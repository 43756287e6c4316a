/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.logging;

import org.jspecify.annotations.Nullable;
import org.slf4j.Marker;
import org.slf4j.event.Level;
import org.slf4j.event.LoggingEvent;
import org.slf4j.helpers.LegacyAbstractLogger;
import org.slf4j.helpers.MessageFormatter;
import org.slf4j.spi.LoggingEventAware;

/** A logger that prints warnings and errors to standard error. Thread-safe. */
final class StandardErrorLogger extends LegacyAbstractLogger implements LoggingEventAware {
    private static final long serialVersionUID = 1L;

    StandardErrorLogger(String name) {
        this.name = name;
    }

    @Override
    public void log(LoggingEvent event) {
        handleNormalizedLoggingCall(
                event.getLevel(), null, event.getMessage(), event.getArgumentArray(), event.getThrowable());
    }

    @Override
    protected void handleNormalizedLoggingCall(
            Level level,
            @Nullable Marker marker,
            String pattern,
            Object @Nullable [] values,
            @Nullable Throwable cause) {
        if (isEnabledForLevel(level)) {
            System.err.println("Quorate: " + level + " " + MessageFormatter.basicArrayFormat(pattern, values));
            if (cause != null) {
                cause.printStackTrace(System.err);
            }
        }
    }

    @Override
    protected String getFullyQualifiedCallerName() {
        return StandardErrorLogger.class.getName();
    }

    @Override
    public boolean isTraceEnabled() {
        return false;
    }

    @Override
    public boolean isDebugEnabled() {
        return false;
    }

    @Override
    public boolean isInfoEnabled() {
        return false;
    }

    @Override
    public boolean isWarnEnabled() {
        return true;
    }

    @Override
    public boolean isErrorEnabled() {
        return true;
    }
}
