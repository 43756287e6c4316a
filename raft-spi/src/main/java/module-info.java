/* SPDX-License-Identifier: Apache-2.0 */
/** The ports of consensus. */
module dev.quorate.raft.spi {
    requires transitive dev.quorate.api;
    requires static transitive org.apiguardian.api;
    requires static transitive org.jspecify;

    exports dev.quorate.raft.spi;
}
