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
    exports dev.quorate.recipe to
            dev.quorate.client,
            dev.quorate.ctl,
            dev.quorate.discovery,
            dev.quorate.member,
            dev.quorate.server,
            dev.quorate.shaded.client;
    exports dev.quorate.spi to
            dev.quorate.api,
            dev.quorate.client,
            dev.quorate.server,
            dev.quorate.shaded.client;

    uses dev.quorate.spi.StoreProvider;
}
