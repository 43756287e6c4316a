/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import java.util.Objects;

/** The properties do not describe a store. */
final class QuorateSettingsException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    QuorateSettingsException(IllegalArgumentException cause) {
        super("Cannot open Quorate: " + Objects.requireNonNullElse(cause.getMessage(), cause), cause);
    }
}
