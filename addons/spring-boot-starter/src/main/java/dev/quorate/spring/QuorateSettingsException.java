/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import java.util.Objects;

/** The properties do not describe a store, or an import cannot be read. */
final class QuorateSettingsException extends RuntimeException {
    private static final long serialVersionUID = 1L;
    private static final String URLS = """
            Correct the properties quorate.*. The property quorate.url has no default, and is one of:

                https://a:2379,https://b:2379   a cluster of Quorate or etcd
                datasource:                     a store in the application's PostgreSQL database
                file:data                       a member in this process, with a data directory
                mem:                            a member in memory, which no other process shares; for tests

            In YAML, write "datasource:" and "mem:" with the quotes.""";

    final String action;

    QuorateSettingsException(IllegalArgumentException cause) {
        super("Cannot open Quorate: " + Objects.requireNonNullElse(cause.getMessage(), cause), cause);
        action = URLS;
    }

    QuorateSettingsException(String message, String action) {
        super(message);
        this.action = action;
    }

    static QuorateSettingsException ofImport(RuntimeException cause) {
        // Matches the remedy that Quorate adds, because PostgreSQL may translate its own message.
        boolean lacksPrivilege = cause.toString().contains("grant the role");
        QuorateSettingsException failure = new QuorateSettingsException(
                "Cannot open Quorate for spring.config.import: " + cause.getMessage(),
                lacksPrivilege
                        ? "An import opens the store before Flyway and Liquibase run. If a migration creates the store's schema"
                                + " or grants access to it, start the application once without the import."
                        : "Correct that cause. An import opens the store before any bean exists, so it connects with the"
                                + " properties quorate.* and spring.datasource.*.");
        failure.initCause(cause);
        return failure;
    }

    static QuorateSettingsException missingLibrary(String property, String artifact) {
        return new QuorateSettingsException(
                property + " is true, but " + artifact + " is not on the class path",
                "Add this dependency, or remove the property.");
    }
}
