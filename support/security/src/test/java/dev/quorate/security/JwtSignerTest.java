/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.mutation.Mutations;
import dev.quorate.api.security.TokenSigner;
import dev.quorate.api.security.TokenSigner.Content;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jose4j.jwa.AlgorithmConstraints;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.keys.HmacKey;
import org.jose4j.lang.JoseException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JwtSignerTest {
    private static final long NOW = 1_800_000_000_000L;
    private static final Content ALICE = new Content("alice", 17);
    private static final byte[] SECRET = "a shared secret".getBytes(StandardCharsets.UTF_8);

    @TempDir
    Path folder;

    private final Credentials credentials = new Credentials();

    private TokenSigner shared() throws Exception {
        Path file = Files.write(folder.resolve("secret"), SECRET);
        return credentials.signer(Map.of("sign-method", "HS256", "priv-key", file.toString(), "ttl", "1m"));
    }

    private static String sign(String payload, String algorithm, byte[] secret) throws JoseException {
        JsonWebSignature token = new JsonWebSignature();
        token.setAlgorithmConstraints(AlgorithmConstraints.NO_CONSTRAINTS);
        token.setAlgorithmHeaderValue(algorithm);
        token.setPayload(payload);
        token.setDoKeyValidation(false);
        if (secret.length > 0) {
            token.setKey(new HmacKey(secret));
        }
        return token.getCompactSerialization();
    }

    @ParameterizedTest
    @ValueSource(strings = {"RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512", "EdDSA"})
    void signsWithThePrivateKeyAndVerifiesWithThePublicOne(String algorithm) throws Exception {
        TestKeys keys = TestKeys.create(folder, algorithm);
        TokenSigner both = credentials.signer(Map.of(
                "sign-method", algorithm,
                "priv-key", keys.privateKey().toString(),
                "pub-key", keys.publicKey().toString()));
        TokenSigner verifyOnly = credentials.signer(
                Map.of("sign-method", algorithm, "pub-key", keys.publicKey().toString()));
        TokenSigner signOnly = credentials.signer(
                Map.of("sign-method", algorithm, "priv-key", keys.privateKey().toString()));

        String token = both.sign(ALICE, NOW);

        assertThat(both.verify(token, NOW)).isEqualTo(ALICE);
        assertThat(verifyOnly.verify(token, NOW)).isEqualTo(ALICE);
        assertThat(signOnly.verify(token, NOW)).isEqualTo(ALICE);
        assertThat(verifyOnly.verify(token + "A", NOW)).isNull();
        assertThat(verifyOnly.verify(token.replaceFirst("\\.[^.]{4}", ".AAAA"), NOW))
                .isNull();
        assertThatThrownBy(() -> verifyOnly.sign(ALICE, NOW))
                .isInstanceOf(EtcdException.class)
                .hasMessage("auth: token signing attempted with verify-only key");
    }

    @ParameterizedTest
    @ValueSource(strings = {"HS256", "HS384", "HS512"})
    void signsWithASharedSecretOfAnyLength(String algorithm) throws Exception {
        Path file = Files.write(folder.resolve("short"), new byte[] {1});
        TokenSigner signer = credentials.signer(Map.of("sign-method", algorithm, "priv-key", file.toString()));
        assertThat(signer.verify(signer.sign(ALICE, NOW), NOW)).isEqualTo(ALICE);
    }

    @Test
    void writesTheClaimsOfEtcd() throws Exception {
        String[] parts = shared().sign(ALICE, NOW).split("\\.");
        assertThat(new String(Base64.getUrlDecoder().decode(parts[0]), StandardCharsets.UTF_8))
                .isEqualTo("{\"alg\":\"HS256\",\"typ\":\"JWT\"}");
        assertThat(new String(Base64.getUrlDecoder().decode(parts[1]), StandardCharsets.UTF_8))
                .isEqualTo("{\"username\":\"alice\",\"revision\":17,\"exp\":1800000060}");
    }

    @Test
    void refusesExpiredTokens() throws Exception {
        TokenSigner signer = shared();
        String token = signer.sign(ALICE, NOW);
        assertThat(signer.verify(token, NOW + 59_999)).isEqualTo(ALICE);
        assertThat(signer.verify(token, NOW + 60_000)).isNull();
        assertThat(signer.verify(token, NOW)).isEqualTo(ALICE);
    }

    @Test
    void refusesTokensWithoutUserOrRevision() throws Exception {
        TokenSigner signer = shared();
        assertThat(signer.verify(sign("{\"username\":\"alice\",\"revision\":17}", "HS256", SECRET), NOW))
                .isEqualTo(ALICE);
        for (String payload : new String[] {
            "{\"username\":\"alice\"}",
            "{\"revision\":17}",
            "{\"username\":5,\"revision\":17}",
            "{\"username\":\"alice\",\"revision\":\"17\"}",
            "{\"username\":\"alice\",\"revision\":-1}",
            "{\"username\":\"alice\",\"revision\":17,\"exp\":\"1900000000\"}",
            "{\"username\":\"alice\",\"revision\":17,\"nbf\":1900000000}",
            "[]",
            "text"
        }) {
            assertThat(signer.verify(sign(payload, "HS256", SECRET), NOW))
                    .as(payload)
                    .isNull();
        }
    }

    @Test
    void refusesOtherAlgorithms() throws Exception {
        String payload = "{\"username\":\"root\",\"revision\":17}";
        assertThat(shared().verify(sign(payload, "HS384", SECRET), NOW)).isNull();
        assertThat(shared().verify(sign(payload, "none", new byte[0]), NOW)).isNull();

        TestKeys keys = TestKeys.create(folder, "RS256");
        TokenSigner signer = credentials.signer(
                Map.of("sign-method", "RS256", "pub-key", keys.publicKey().toString()));
        byte[] known = Files.readAllBytes(keys.publicKey());
        assertThat(signer.verify(sign(payload, "HS256", known), NOW))
                .as("signed with the public key as a shared secret")
                .isNull();
    }

    @Test
    void refusesMalformedTokens() throws Exception {
        TokenSigner signer = shared();
        for (String token : new String[] {"", "a", "a.b", "a.b.c", "..", "a.b.c.d.e", "\u0000", "{}.{}.{}"}) {
            assertThat(signer.verify(token, NOW)).as(token).isNull();
        }
    }

    private static String withHeader(String header, String token) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(header.getBytes(StandardCharsets.UTF_8))
                + token.substring(token.indexOf('.'));
    }

    @Test
    void refusesHeadersWithValuesOfOtherTypes() throws Exception {
        TokenSigner signer = shared();
        String token = signer.sign(ALICE, NOW);
        String nested = "[".repeat(20_000) + "]".repeat(20_000);
        for (String name : List.of("alg", "crit", "b64", "typ", "kid", "jwk", "x5c", "zip")) {
            for (String value : List.of("1", "1e999", "null", "true", "[1]", "[null]", "{}", "\"\"", nested)) {
                String field = "\"" + name + "\":" + value + "}";
                String header = name.equals("alg") ? "{" + field : "{\"alg\":\"HS256\"," + field;
                assertThat(signer.verify(withHeader(header, token), NOW)).isNull();
            }
        }
    }

    @Test
    @Tag("slow")
    void remembersTokensUpToATotalLength() throws Exception {
        TokenSigner signer = shared();
        String token = signer.sign(ALICE, NOW);
        Content remembered = signer.verify(token, NOW);
        assertThat(signer.verify(token, NOW)).isSameAs(remembered);
        for (int i = 0; i < 80; i++) {
            Content large = new Content("n".repeat(40_000), i);
            assertThat(signer.verify(signer.sign(large, NOW), NOW)).isEqualTo(large);
        }
        assertThat(signer.verify(token, NOW)).isEqualTo(ALICE).isNotSameAs(remembered);
    }

    /** An input is a token, or the header of one. */
    @Test
    void mutatedTokensAreInvalidOrKeepTheirContent() throws Exception {
        Map<TokenSigner, String> tokens = new LinkedHashMap<>();
        List<String> valid = new ArrayList<>();
        for (String algorithm : List.of("HS256", "RS256", "ES256", "EdDSA")) {
            TokenSigner signer = algorithm.equals("HS256")
                    ? shared()
                    : credentials.signer(Map.of(
                            "sign-method",
                            algorithm,
                            "priv-key",
                            TestKeys.create(folder, algorithm).privateKey().toString()));
            tokens.put(signer, signer.sign(ALICE, NOW));
            valid.add("{\"alg\":\"" + algorithm + "\",\"crit\":[null,1,{}],\"typ\":\"\\u004aWT\"}");
        }
        valid.addAll(tokens.values());
        Mutations mutations = new Mutations(
                IOException.class, // never thrown
                input -> tokens.forEach((signer, token) -> {
                    assertThat(signer.verify(input, NOW)).isIn(null, ALICE);
                    assertThat(signer.verify(withHeader(input, token), NOW)).isIn(null, ALICE);
                }));

        mutations.slow().checkMutationsOf(valid.toArray(String[]::new));
    }

    @Test
    @Tag("slow")
    void omitsKeysFromTexts() throws Exception {
        byte[] pem = Files.readAllBytes(TestKeys.create(folder, "RS256").privateKey());
        assertThat(PemKeys.pair(pem)).hasToString("Pair[RSA]");
        assertThat(JwtKeys.of("RS256", pem, new byte[0])).hasToString("JwtKeys[RSA]");
        assertThat(JwtKeys.of("HS256", SECRET, new byte[0])).hasToString("JwtKeys[HMAC]");
    }
}
