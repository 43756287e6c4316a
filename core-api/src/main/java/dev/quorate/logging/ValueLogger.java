/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.logging;

import dev.quorate.api.text.JsonWriter;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.Marker;
import org.slf4j.event.DefaultLoggingEvent;
import org.slf4j.event.KeyValuePair;
import org.slf4j.event.Level;
import org.slf4j.event.LoggingEvent;
import org.slf4j.helpers.AbstractLogger;
import org.slf4j.helpers.LegacyAbstractLogger;
import org.slf4j.spi.DefaultLoggingEventBuilder;
import org.slf4j.spi.LoggingEventAware;
import org.slf4j.spi.LoggingEventBuilder;

/** A logger that appends the key-value pairs of an event to its message. Thread-safe. */
final class ValueLogger extends LegacyAbstractLogger implements LoggingEventAware {
    private static final long serialVersionUID = 1L;

    private final transient Logger target;
    private final transient BooleanSupplier enabled;

    ValueLogger(Logger target, BooleanSupplier enabled) {
        this.target = target;
        this.enabled = enabled;
        name = target.getName();
    }

    @Override
    public LoggingEventBuilder makeLoggingEventBuilder(Level level) {
        // For a target that does not accept events, the builder of SLF4J puts the pairs into the message itself.
        boolean appends = enabled.getAsBoolean() && target instanceof LoggingEventAware;
        return new DefaultLoggingEventBuilder(appends ? this : target, level);
    }

    @Override
    public void log(LoggingEvent event) {
        List<KeyValuePair> pairs = event.getKeyValuePairs();
        if (pairs != null && event instanceof DefaultLoggingEvent built) {
            StringBuilder message = new StringBuilder().append(event.getMessage());
            pairs.forEach(pair -> append(message.append(' ').append(pair.key), String.valueOf(pair.value)));
            built.setMessage(message.toString());
        }
        ((LoggingEventAware) target).log(event);
    }

    /** Quotes all but single words, so that a value from a client cannot pose as another pair or line. */
    private static void append(StringBuilder message, String value) {
        message.append('=');
        if (!value.isEmpty() && value.chars().allMatch(c -> c > ' ' && c <= '~' && c != '"')) {
            message.append(value);
        } else {
            JsonWriter.quote(message, value, JsonWriter.Escapes.LOG);
        }
    }

    @Override
    protected void handleNormalizedLoggingCall(
            Level level,
            @Nullable Marker marker,
            String pattern,
            Object @Nullable [] values,
            @Nullable Throwable cause) {
        DefaultLoggingEventBuilder event = new DefaultLoggingEventBuilder(target, level);
        event.setCallerBoundary(getFullyQualifiedCallerName());
        if (marker != null) {
            event.addMarker(marker);
        }
        event.setCause(cause).log(pattern, values == null ? new Object[0] : values);
    }

    @Override
    protected String getFullyQualifiedCallerName() {
        return AbstractLogger.class.getName();
    }

    @Override
    public boolean isTraceEnabled() {
        return target.isTraceEnabled();
    }

    @Override
    public boolean isDebugEnabled() {
        return target.isDebugEnabled();
    }

    @Override
    public boolean isInfoEnabled() {
        return target.isInfoEnabled();
    }

    @Override
    public boolean isWarnEnabled() {
        return target.isWarnEnabled();
    }

    @Override
    public boolean isErrorEnabled() {
        return target.isErrorEnabled();
    }
}
