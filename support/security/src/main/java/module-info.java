/* SPDX-License-Identifier: Apache-2.0 */
/** Passwords, tokens and TLS. */
module dev.quorate.security {
    requires transitive dev.quorate.api;
    requires dev.quorate.files;
    requires java.naming;
    requires org.bouncycastle.provider;
    requires org.jose4j;
    requires org.slf4j;
    requires static transitive org.apiguardian.api;
    requires static transitive org.jspecify;

    exports dev.quorate.security to
            dev.quorate.ctl,
            dev.quorate.discovery;
    exports dev.quorate.connect to
            dev.quorate.ctl,
            dev.quorate.discovery,
            dev.quorate.migrate,
            dev.quorate.proxy;

    provides dev.quorate.api.security.CredentialProvider with
            dev.quorate.security.Credentials;
    provides dev.quorate.api.security.TlsProvider with
            dev.quorate.security.PemTls;
}
