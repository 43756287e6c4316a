/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist;

/**
 * A command-line flag of the server.
 *
 * @param name its name, without dashes
 * @param type kind of its value
 * @param fallback its default value
 * @param yamlKey its key in the configuration file, nested with dots; {@code -} if it has none
 * @param support whether the server implements it
 */
record Flag(String name, String type, String fallback, String yamlKey, Support support) {
    /** Whether the server implements a flag. */
    enum Support {
        /** Implemented. */
        SERVED,
        /** Accepted without effect, as in etcd. */
        IGNORED,
        /** Accepted without effect, because the JVM has its own mechanism for this; the server logs a warning. */
        REPLACED,
        /** Accepted without effect and without a warning, because the server always behaves as if it were set. */
        BUILT_IN
    }

    boolean isBoolean() {
        return type.equals("bool");
    }

    /** Returns whether the flag takes no value from the next argument. */
    boolean isBareWord() {
        return isBoolean() || support == Support.IGNORED;
    }

    /** Returns whether the setting exists only in the configuration file. */
    boolean isKeyOnly() {
        return name.equals(yamlKey) && name.contains(".");
    }

    /** Returns the name as shown in messages. */
    String shownName() {
        return isKeyOnly() ? name : "--" + name;
    }

    /** Returns the name of its environment variable. */
    String variable() {
        return "ETCD_" + name.toUpperCase(java.util.Locale.ROOT).replace('-', '_');
    }
}
