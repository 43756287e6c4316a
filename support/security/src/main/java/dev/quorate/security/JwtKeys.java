/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.security;

import java.io.IOException;
import java.security.Key;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.interfaces.ECPublicKey;
import java.util.Arrays;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Keys that sign and verify tokens.
 *
 * <p>Source: etcd v3.7.1, {@code server/auth/options.go}; the messages are those of etcd and of its JWT library.
 *
 * @param signing private key or shared secret; null if tokens can only be verified
 * @param verifying public key or shared secret
 */
record JwtKeys(@Nullable Key signing, Key verifying) {
    /**
     * Reads the keys of an algorithm.
     *
     * @param algorithm name of the algorithm
     * @param privateKey content of the file {@code priv-key}; for HMAC the shared secret; empty if there is none
     * @param publicKey content of the file {@code pub-key}; empty if there is none
     * @throws IOException if no key is given, or if a key is malformed, has another type or does not match the other
     */
    static JwtKeys of(String algorithm, byte[] privateKey, byte[] publicKey) throws IOException {
        return switch (algorithm.substring(0, 2)) {
            case "HS" -> shared(privateKey);
            case "RS", "PS" -> pair("RSA", "RSA", privateKey, publicKey);
            case "ES" -> curve(algorithm, pair("EC", "ECDSA", privateKey, publicKey));
            case "Ed" -> pair("EdDSA", "Ed25519", privateKey, publicKey);
            default -> throw new IOException("unsupported signing method: " + algorithm);
        };
    }

    /** Omits the keys, whose own texts may contain their numbers. */
    @Override
    public String toString() {
        return "JwtKeys[" + verifying.getAlgorithm() + "]";
    }

    private static JwtKeys shared(byte... secret) throws IOException {
        if (secret.length == 0) {
            throw new IOException("auth: missing key data");
        }
        Key key = new SecretKeySpec(secret, "HMAC");
        return new JwtKeys(key, key);
    }

    private static JwtKeys pair(String type, String name, byte[] privateKey, byte[] publicKey) throws IOException {
        PublicKey verifying = null;
        PrivateKey signing = null;
        if (privateKey.length > 0) {
            PemKeys.Pair pair = PemKeys.pair(privateKey);
            signing = pair.privateKey();
            verifying = pair.publicKey();
            requireType(signing, type, name + " private key");
        }
        if (publicKey.length > 0) {
            PublicKey given = PemKeys.publicKey(publicKey);
            requireType(given, type, name + " public key");
            if (verifying != null && !Arrays.equals(verifying.getEncoded(), given.getEncoded())) {
                throw new IOException("auth: public and private keys don't match");
            }
            verifying = given;
        }
        if (verifying == null) {
            throw new IOException("auth: missing key data");
        }
        return new JwtKeys(signing, verifying);
    }

    private static void requireType(Key key, String type, String name) throws IOException {
        if (!key.getAlgorithm().equals(type)
                && !(type.equals("EdDSA") && key.getAlgorithm().equals("Ed25519"))) {
            throw new IOException("key is not a valid " + name);
        }
    }

    /** Rejects keys of another curve. etcd accepts them, and then fails to sign and to verify any token. */
    private static JwtKeys curve(String algorithm, JwtKeys keys) throws IOException {
        int bits = ((ECPublicKey) keys.verifying).getParams().getOrder().bitLength();
        String expected = bits == 521 ? "ES512" : "ES" + bits;
        if (!algorithm.equals(expected)) {
            throw new IOException(
                    "key is of invalid type: " + algorithm + " needs another curve than one of " + bits + " bits");
        }
        return keys;
    }
}
