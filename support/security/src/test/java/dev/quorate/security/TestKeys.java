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

/** A pair of keys in two PEM files. */
record TestKeys(Path privateKey, Path publicKey) {
    /** Shared by the tests, because it takes seconds to generate. */
    static final KeyPair RSA = newRsaPair();

    /**
     * Writes a pair to new files.
     *
     * @param algorithm name of a signature algorithm of JSON Web Tokens, other than HMAC
     */
    static TestKeys create(Path folder, String algorithm) throws IOException, GeneralSecurityException {
        if (algorithm.startsWith("ES")) {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            String bits = algorithm.equals("ES512") ? "521" : algorithm.substring(2);
            generator.initialize(new ECGenParameterSpec("secp" + bits + "r1"));
            return of(folder, generator.generateKeyPair());
        }
        return of(
                folder,
                algorithm.equals("EdDSA")
                        ? KeyPairGenerator.getInstance("Ed25519").generateKeyPair()
                        : RSA);
    }

    static TestKeys of(Path folder, KeyPair pair) throws IOException {
        return new TestKeys(
                write(folder, new JcaPKCS8Generator(pair.getPrivate(), null)), write(folder, pair.getPublic()));
    }

    static KeyPair newRsaPair() {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
            generator.initialize(2048);
            return generator.generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw new AssertionError(e);
        }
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
