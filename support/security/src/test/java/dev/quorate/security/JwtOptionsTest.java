/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.mutation.Mutations;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.interfaces.ECKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.util.io.pem.PemObject;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The invalid options are those of etcd's own test {@code TestJWTBad}. */
class JwtOptionsTest {
    private static final String INVALID = "auth: invalid auth options";

    @TempDir
    Path folder;

    private String rsa;
    private String rsaPublic;

    @BeforeEach
    void createKeys() throws Exception {
        TestKeys keys = TestKeys.create(folder, "RS256");
        rsa = keys.privateKey().toString();
        rsaPublic = keys.publicKey().toString();
    }

    private static void assertRefused(Map<String, String> options, String message) {
        assertThatThrownBy(() -> JwtOptions.parse(options))
                .as(options.toString())
                .isInstanceOf(IOException.class)
                .hasMessage(message);
    }

    @Test
    void readsTheTimeToLive() throws IOException {
        Map<String, String> options = Map.of("sign-method", "RS256", "priv-key", rsa);
        assertThat(JwtOptions.parse(options).ttl()).isEqualTo(Duration.ofMinutes(5));
        assertThat(JwtOptions.parse(Map.of("sign-method", "RS256", "priv-key", rsa, "ttl", "1h30m"))
                        .ttl())
                .isEqualTo(Duration.ofMinutes(90));
    }

    @Test
    void acceptsUnknownOptions() throws IOException {
        Map<String, String> options = Map.of("sign-method", "RS256", "priv-key", rsa, "colour", "red");
        assertThat(JwtOptions.parse(options).algorithm()).isEqualTo("RS256");
    }

    @Test
    void refusesInvalidOptions() {
        assertRefused(Map.of(), INVALID);
        assertRefused(Map.of("sign-method", "invalid"), INVALID);
        assertRefused(Map.of("sign-method", "RS256", "ttl", "forever"), INVALID);
        assertRefused(Map.of("sign-method", "HS256", "pub-key", "missing-file"), INVALID);
        assertRefused(Map.of("sign-method", "HS256", "priv-key", "missing-file"), INVALID);
        assertRefused(Map.of("sign-method", "none"), "unsupported signing method: none");
    }

    @Test
    void refusesMissingKeys() {
        for (String method : new String[] {"RS256", "PS512", "ES256", "EdDSA", "HS256"}) {
            assertRefused(Map.of("sign-method", method), "auth: missing key data");
        }
        assertRefused(Map.of("sign-method", "HS256", "pub-key", rsaPublic), "auth: missing key data");
    }

    @Test
    void refusesKeysThatDoNotFit() throws Exception {
        TestKeys other = TestKeys.of(folder, TestKeys.newRsaPair());
        TestKeys curve = TestKeys.create(folder, "ES256");
        assertRefused(
                Map.of(
                        "sign-method",
                        "RS256",
                        "priv-key",
                        rsa,
                        "pub-key",
                        other.publicKey().toString()),
                "auth: public and private keys don't match");
        assertRefused(
                Map.of("sign-method", "RS256", "priv-key", rsa, "pub-key", rsa), "the file contains no public key");
        assertRefused(Map.of("sign-method", "RS256", "priv-key", rsaPublic), "the file contains no private key");
        assertRefused(Map.of("sign-method", "ES256", "priv-key", rsa), "key is not a valid ECDSA private key");
        assertRefused(Map.of("sign-method", "EdDSA", "pub-key", rsaPublic), "key is not a valid Ed25519 public key");
        assertRefused(
                Map.of("sign-method", "ES384", "priv-key", curve.privateKey().toString()),
                "key is of invalid type: ES384 needs another curve than one of 256 bits");
    }

    @Test
    void readsTheFormatsBeforePkcs8() throws Exception {
        KeyPair curve = KeyPairGenerator.getInstance("EC").generateKeyPair();
        PrivateKeyInfo pkcs8 = PrivateKeyInfo.getInstance(curve.getPrivate().getEncoded());
        ECPrivateKey sec1 = new ECPrivateKey(
                ((ECKey) curve.getPrivate()).getParams().getOrder().bitLength(),
                ECPrivateKey.getInstance(pkcs8.parsePrivateKey()).getKey(),
                pkcs8.getPrivateKeyAlgorithm().getParameters());
        byte[] pkcs1 = SubjectPublicKeyInfo.getInstance(TestKeys.RSA.getPublic().getEncoded())
                .getPublicKeyData()
                .getBytes();

        assertThat(PemKeys.pair(pem(new PemObject("EC PRIVATE KEY", sec1.getEncoded())))
                        .publicKey())
                .isEqualTo(curve.getPublic());
        assertThat(PemKeys.pair(pem(TestKeys.RSA.getPrivate())).publicKey()).isEqualTo(TestKeys.RSA.getPublic());
        assertThat(PemKeys.publicKey(pem(new PemObject("RSA PUBLIC KEY", pkcs1))))
                .isEqualTo(TestKeys.RSA.getPublic());
    }

    private static byte[] pem(Object content) throws IOException {
        StringWriter text = new StringWriter();
        try (JcaPEMWriter writer = new JcaPEMWriter(text)) {
            writer.writeObject(content);
        }
        return text.toString().getBytes(StandardCharsets.US_ASCII);
    }

    @Test
    void showsNoPartOfAMalformedKey() throws IOException {
        String pem = Files.readString(Path.of(rsa));
        Path cut =
                Files.writeString(folder.resolve("cut.pem"), pem.substring(0, 200) + "\n-----END PRIVATE KEY-----\n");
        assertRefused(
                Map.of("sign-method", "RS256", "priv-key", cut.toString()),
                "invalid key: the PEM block is malformed or encrypted");
        Path text = Files.writeString(folder.resolve("text"), "my secret");
        assertRefused(
                Map.of("sign-method", "RS256", "priv-key", text.toString()),
                "invalid key: Key must be a PEM encoded PKCS1 or PKCS8 key");
    }

    @Test
    void refusesAnInvalidFileName() {
        assertRefused(Map.of("sign-method", "HS256", "priv-key", "a\0b"), INVALID);
    }

    /** Parses names and values that are separated by spaces. Files are looked for only in the folder of the test. */
    private void parseInFolder(String input) throws IOException {
        Map<String, String> options = new HashMap<>();
        String[] words = input.split(" ", -1);
        for (int i = 0; i + 1 < words.length; i += 2) {
            String value = words[i + 1];
            options.put(words[i], words[i].endsWith("-key") ? folder + "/" + value.replaceAll("[/\\\\]", "") : value);
        }
        new JwtSigner(JwtOptions.parse(options));
    }

    @Test
    void parsesOrRefusesMutatedOptions() throws Exception {
        List<String> valid = new ArrayList<>();
        for (String method : List.of("RS256", "ES256", "EdDSA")) {
            TestKeys keys = TestKeys.create(folder, method);
            Files.copy(keys.privateKey(), folder.resolve("private" + valid.size()));
            Files.copy(keys.publicKey(), folder.resolve("public" + valid.size()));
            valid.add("sign-method " + method + " priv-key private" + valid.size() + " pub-key public" + valid.size());
        }
        valid.add("sign-method HS512 priv-key private0 ttl 1h0.5s colour red");
        valid.add("sign-method PS384 pub-key public0 ttl -5m");
        new Mutations(IOException.class, this::parseInFolder).slow().checkMutationsOf(valid.toArray(String[]::new));
    }
}
