/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import java.util.Objects;
import java.util.stream.Collectors;
import org.springframework.beans.TypeMismatchException;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.validation.BindValidationException;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.convert.ConversionException;
import org.springframework.validation.FieldError;

/** The reason why a configuration change was not applied. It omits Spring's messages that quote the value. */
final class ConfigRejection extends RuntimeException {
    private static final long serialVersionUID = 1L;
    private static final int PROCESSOR_BACKOFF_MAX = 16;
    private static final int BEAN_BACKOFF_MAX = 1024; // each retry shows the values in the environment for a moment

    /**
     * The longest pause between retries in seconds, or 0 if the change is not retried.
     *
     * <p>That is 16 seconds after the failure of a post-processor, and 17 minutes after that of a bean.
     */
    final int backoffMax;

    private ConfigRejection(String reason, int backoffMax) {
        super(reason);
        this.backoffMax = backoffMax;
    }

    static ConfigRejection byKey(String problem) {
        return new ConfigRejection(problem, 0);
    }

    static ConfigRejection byProcessor(Throwable failure) {
        return new ConfigRejection("a post-processor has failed: " + text(failure), PROCESSOR_BACKOFF_MAX);
    }

    static ConfigRejection byBean(String bean, Throwable failure, boolean mayRetry) {
        String value = "";
        boolean invalid = false; // the same value would fail again
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            value = cause instanceof BindException binding ? property(binding) : value;
            invalid |= cause instanceof BindValidationException
                    || cause instanceof ConversionException
                    || cause instanceof TypeMismatchException;
        }
        String reason = !value.isEmpty()
                ? "the value of " + value + " does not fit its bean"
                : "the bean " + bean + " has failed: "
                        + (invalid
                                ? "a value has the wrong type"
                                : text(NestedExceptionUtils.getMostSpecificCause(failure)));
        return new ConfigRejection(reason, mayRetry && !invalid ? BEAN_BACKOFF_MAX : 0);
    }

    private static String text(Throwable failure) {
        return Objects.requireNonNullElse(failure.getMessage(), failure.toString());
    }

    private static String property(BindException refusal) {
        if (refusal.getCause() instanceof BindValidationException invalid) {
            return invalid.getValidationErrors().getAllErrors().stream()
                    .map(error -> invalid.getValidationErrors().getName()
                            + (error instanceof FieldError field ? "." + field.getField() : ""))
                    .collect(Collectors.joining(", "));
        }
        return refusal.getName().toString();
    }
}
