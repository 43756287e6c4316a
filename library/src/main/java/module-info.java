/* SPDX-License-Identifier: Apache-2.0 */
/** One small API for a store that is embedded or remote. */
module dev.quorate.library {
    requires transitive dev.quorate.api;
    requires static transitive org.apiguardian.api;
    requires static transitive org.jspecify;

    exports dev.quorate;
    exports dev.quorate.namespace to
            dev.quorate.proxy;
    exports dev.quorate.guest to
            dev.quorate.server;
    // Internal, but used by jars that Surefire leaves on the class path.
    exports dev.quorate.recipe;
    exports dev.quorate.spi;

    uses dev.quorate.spi.StoreProvider;
}
