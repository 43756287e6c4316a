/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.security;

import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.spec.ECGenParameterSpec;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.openssl.jcajce.JcaPKCS8Generator;

/** A new pair of keys in two PEM files. */
record TestKeys(Path privateKey, Path publicKey) {
    /**
     * Creates a pair.
     *
     * @param algorithm name of a signature algorithm of JSON Web Tokens, other than HMAC
     */
    static TestKeys create(Path folder, String algorithm) throws IOException, GeneralSecurityException {
        KeyPairGenerator generator;
        if (algorithm.startsWith("ES")) {
            generator = KeyPairGenerator.getInstance("EC");
            String bits = algorithm.equals("ES512") ? "521" : algorithm.substring(2);
            generator.initialize(new ECGenParameterSpec("secp" + bits + "r1"));
        } else if (algorithm.equals("EdDSA")) {
            generator = KeyPairGenerator.getInstance("Ed25519");
        } else {
            generator = KeyPairGenerator.getInstance("RSA");
            generator.initialize(2048); // the default size takes seconds
        }
        KeyPair pair = generator.generateKeyPair();
        return new TestKeys(
                write(folder, new JcaPKCS8Generator(pair.getPrivate(), null)), write(folder, pair.getPublic()));
    }

    private static Path write(Path folder, Object content) throws IOException {
        Path file = Files.createTempFile(folder, "key", ".pem");
        try (Writer target = Files.newBufferedWriter(file);
                JcaPEMWriter pem = new JcaPEMWriter(target)) {
            pem.writeObject(content);
        }
        return file;
    }
}
