/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.interfaces.ECPrivateKey;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.RSAKeyGenParameterSpec;
import java.security.spec.RSAPrivateCrtKeySpec;
import java.util.Arrays;
import java.util.Base64;
import java.util.Random;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Private keys in the formats that certificate tools write. */
class ClientTlsTest {
    private static String pem(String label, byte[] der) {
        return "-----BEGIN " + label + "-----\n" + Base64.getMimeEncoder().encodeToString(der) + "\n-----END " + label
                + "-----\n";
    }

    /** Returns a key with numbers of the usual lengths. They are not prime: finding primes can take a minute. */
    private static PrivateKey rsaKey(int bits) throws GeneralSecurityException {
        Random random = new Random(bits);
        IntFunction<BigInteger> number = length -> new BigInteger(length, random).setBit(length - 1);
        return KeyFactory.getInstance("RSA")
                .generatePrivate(new RSAPrivateCrtKeySpec(
                        number.apply(bits),
                        RSAKeyGenParameterSpec.F4,
                        number.apply(bits),
                        number.apply(bits / 2),
                        number.apply(bits / 2),
                        number.apply(bits / 2),
                        number.apply(bits / 2),
                        number.apply(bits / 2)));
    }

    @ParameterizedTest
    @ValueSource(ints = {1024, 2048, 4096})
    void readsRsaKeys(int bits) throws GeneralSecurityException, IOException {
        PrivateKey key = rsaKey(bits);
        byte[] pkcs8 = key.getEncoded();
        assertThat(ClientTls.key(pem("PRIVATE KEY", pkcs8))).isEqualTo(key);
        byte[] pkcs1 = Arrays.copyOfRange(pkcs8, 26, pkcs8.length); // behind version, algorithm and two headers
        assertThat(ClientTls.key(pem("RSA PRIVATE KEY", pkcs1))).isEqualTo(key);
    }

    @ParameterizedTest
    @ValueSource(strings = {"secp256r1", "secp384r1", "secp521r1"})
    void readsKeysOfEllipticCurves(String curve) throws GeneralSecurityException, IOException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec(curve));
        ECPrivateKey key = (ECPrivateKey) generator.generateKeyPair().getPrivate();
        assertThat(ClientTls.key(pem("PRIVATE KEY", key.getEncoded()))).isEqualTo(key);

        byte[] number = key.getS().toByteArray();
        int start = number[0] == 0 ? 1 : 0;
        byte[] secret = Arrays.copyOfRange(number, start, number.length);
        byte[] oid = switch (curve) {
            case "secp256r1" -> new byte[] {6, 8, 0x2A, (byte) 0x86, 0x48, (byte) 0xCE, 0x3D, 3, 1, 7};
            case "secp384r1" -> new byte[] {6, 5, 0x2B, (byte) 0x81, 4, 0, 34};
            default -> new byte[] {6, 5, 0x2B, (byte) 0x81, 4, 0, 35};
        };
        byte[] sec1 = join(
                new byte[] {2, 1, 1, 4, (byte) secret.length},
                secret,
                new byte[] {(byte) 0xA0, (byte) oid.length},
                oid);
        byte[] wrapped = join(new byte[] {0x30, (byte) sec1.length}, sec1);
        assertThat(((ECPrivateKey) ClientTls.key(pem("EC PRIVATE KEY", wrapped))).getS())
                .isEqualTo(key.getS());
    }

    private static byte[] join(byte[]... parts) {
        int length = Arrays.stream(parts).mapToInt(part -> part.length).sum();
        byte[] all = new byte[length];
        int at = 0;
        for (byte[] part : parts) {
            System.arraycopy(part, 0, all, at, part.length);
            at += part.length;
        }
        return all;
    }

    @Test
    void refusesTextWithoutAKey() {
        assertThatThrownBy(() -> ClientTls.key("no key")).hasMessage("tls: failed to find any PEM data in key input");
    }
}
