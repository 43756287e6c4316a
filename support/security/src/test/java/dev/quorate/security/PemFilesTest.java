/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.quorate.api.mutation.Mutations;
import dev.quorate.api.security.CertificateErrors;
import dev.quorate.api.security.PemFiles;
import dev.quorate.api.security.TlsFiles;
import dev.quorate.api.security.TlsSettings;
import dev.quorate.security.authority.CertificateSpec;
import dev.quorate.security.authority.TestAuthority;
import dev.quorate.security.authority.TestCertificate;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPrivateKey;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.RSAKeyGenParameterSpec;
import java.security.spec.RSAPrivateCrtKeySpec;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Certificates and private keys in the formats that certificate tools write. */
@Timeout(120)
class PemFilesTest {
    /** From {@code openssl req -x509 -subj /}. Bouncy Castle creates no certificate with an empty issuer. */
    private static final String EMPTY_ISSUER = """
            -----BEGIN CERTIFICATE-----
            MIIBbzCCARagAwIBAgIUeMZT285H2ieBho8cw2vHX+YlU/owCgYIKoZIzj0EAwIw
            ADAgFw0yNjEyMjkxOTA1MjdaGA8yMTI2MTIwNTE5MDUyN1owADBZMBMGByqGSM49
            AgEGCCqGSM49AwEHA0IABD0ROrrsaWGuv3Uk1Hf/h/yMIeqHGwRM1XvZl8VtCpkN
            sxLZ8H5x9s7LI5ALE/zjl2HV7LSzEJQ2vp9mi2CW4B+jbDBqMB0GA1UdDgQWBBQ3
            njJM1BZJnfN4MrbM7Fr/Tcff+DAfBgNVHSMEGDAWgBQ3njJM1BZJnfN4MrbM7Fr/
            Tcff+DAPBgNVHRMBAf8EBTADAQH/MBcGA1UdEQEB/wQNMAuCCWxvY2FsaG9zdDAK
            BggqhkjOPQQDAgNHADBEAiA9kyLN0AoQyZmTps7B7m8FziGihmzaT0F02rH2W8uN
            ZwIgeevM03fSi3MjUpQLZzJ2P3lD2GrtZjPq/+Nwb/FwCe0=
            -----END CERTIFICATE-----
            """;

    @TempDir
    Path folder;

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

    private static PrivateKey parse(String pem) throws IOException {
        return PemFiles.key(Mutations.bytes(pem));
    }

    @ParameterizedTest
    @ValueSource(ints = {1024, 2048, 4096})
    void readsRsaKeys(int bits) throws GeneralSecurityException, IOException {
        PrivateKey key = rsaKey(bits);
        byte[] pkcs8 = key.getEncoded();
        assertThat(parse(pem("PRIVATE KEY", pkcs8))).isEqualTo(key);
        byte[] pkcs1 = Arrays.copyOfRange(pkcs8, 26, pkcs8.length); // behind version, algorithm and two headers
        assertThat(parse(pem("RSA PRIVATE KEY", pkcs1))).isEqualTo(key);
    }

    @ParameterizedTest
    @ValueSource(strings = {"secp256r1", "secp384r1", "secp521r1"})
    void readsKeysOfEllipticCurves(String curve) throws GeneralSecurityException, IOException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec(curve));
        ECPrivateKey key = (ECPrivateKey) generator.generateKeyPair().getPrivate();
        assertThat(parse(pem("PRIVATE KEY", key.getEncoded()))).isEqualTo(key);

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
        assertThat(((ECPrivateKey) parse(pem("EC PRIVATE KEY", wrapped))).getS())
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
        assertThatThrownBy(() -> parse("no key")).hasMessage("tls: failed to find any PEM data in key input");
    }

    @Test
    void readsEd25519Keys() throws GeneralSecurityException, IOException {
        PrivateKey key =
                KeyPairGenerator.getInstance("Ed25519").generateKeyPair().getPrivate();
        assertThat(parse(pem("PRIVATE KEY", key.getEncoded()))).isEqualTo(key);
    }

    @Test
    void skipsOtherBlocksAndText() throws IOException {
        TestCertificate own = TestAuthority.selfSigned(folder, "own", CertificateSpec.named("own"));
        String text = "Bag Attributes\n" + pem("UNKNOWN", new byte[] {1}) + Files.readString(own.key())
                + Files.readString(own.cert()) + "-----BEGIN CERTIFICATE-----\nAAAA";
        byte[] both = Mutations.bytes(text.replace("\n", "\r\n"));
        Identity identity = Identity.parse("both.pem", both, both);
        assertThat(identity.chain()).hasSize(1);
        assertThat(identity).hasToString("Identity[CN=own]");
    }

    @ParameterizedTest
    @ValueSource(strings = {"\n", "\r\n", "\r"})
    void readsAChainAndAKeyWithByteOrderMarks(String lineEnd) throws IOException {
        TestAuthority authority = TestAuthority.create(folder, "authority");
        TestCertificate own = authority.issue("own", CertificateSpec.named("own"));
        String chain = "\ufeff" + Files.readString(own.cert()) + "\ufeff" + Files.readString(authority.write("ca.crt"));
        byte[] key =
                ("\ufeff" + Files.readString(own.key())).replace("\n", lineEnd).getBytes(StandardCharsets.UTF_8);
        Identity identity = Identity.parse("chain", chain.replace("\n", lineEnd).getBytes(StandardCharsets.UTF_8), key);
        assertThat(identity.chain()).hasSize(2);
        assertThat(PemKeys.pair(key).privateKey()).isEqualTo(identity.key());
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-16", "UTF-16LE"})
    void namesTheEncodingOfAFileThatIsNotUtf8(Charset encoding) throws IOException {
        TestCertificate own = TestAuthority.selfSigned(folder, "own", CertificateSpec.named("own"));
        String text = "# café\n" + Files.readString(own.key()) + Files.readString(own.cert());
        byte[] good = text.getBytes(StandardCharsets.UTF_8);
        byte[] bad = text.getBytes(encoding);
        assertThatThrownBy(() -> Identity.parse("own.crt", bad, good)).hasMessageContainingAll("own.crt", "as UTF-8");
        assertThatThrownBy(() -> Identity.parse("own.crt", good, bad)).hasMessageContainingAll("key", "as UTF-8");
        assertThatThrownBy(() -> PemKeys.pair(bad)).hasMessageContainingAll("key", "as UTF-8");
    }

    @Test
    void readsTheOutputOfOpensslWithANameInLatin1() throws IOException {
        TestCertificate own = TestAuthority.selfSigned(folder, "own", CertificateSpec.named("own"));
        byte[] both = ("Bag Attributes\n    friendlyName: Müller\n" + Files.readString(own.key())
                        + Files.readString(own.cert()))
                .getBytes(StandardCharsets.ISO_8859_1);
        assertThat(Identity.parse("own.pem", both, both).chain()).hasSize(1);
    }

    @Test
    void namesAMalformedBlockIfItIsTheOneThatIsNeeded() throws IOException {
        TestAuthority authority = TestAuthority.create(folder, "authority");
        TestCertificate own = authority.issue("own", CertificateSpec.named("own"));
        String leaf = Files.readString(own.cert());
        String key = Files.readString(own.key());
        String pasted = leaf.replace(' ', '\u00a0');
        for (List<String> files : List.of(
                List.of(pasted, key),
                List.of(pasted + Files.readString(authority.write("ca.crt")), key),
                List.of(leaf, key.replace('\n', ' ')))) {
            assertThatThrownBy(() -> Identity.parse(
                            "own.crt",
                            files.get(0).getBytes(StandardCharsets.UTF_8),
                            files.get(1).getBytes(StandardCharsets.UTF_8)))
                    .hasMessageMatching("tls: .*: (it has no-break spaces|a line break is missing).*");
        }
    }

    @Test
    void readsCertificatesInDer() throws GeneralSecurityException, IOException {
        Path file = TestAuthority.create(folder, "authority").write("ca.crt");
        X509Certificate authority =
                PemFiles.certificates("ca.crt", Files.readAllBytes(file)).get(0);
        assertThat(PemFiles.certificates("ca.der", authority.getEncoded())).containsExactly(authority);
    }

    private static void load(TestCertificate own, String authorities) throws IOException {
        new PemTls()
                .load(TlsSettings.of(
                        new TlsFiles(own.cert().toString(), own.key().toString(), "", "", authorities, "")));
    }

    @Test
    void namesFileAndRemedyIfJavaRefusesAnEmptyName() throws IOException {
        CertificateSpec unnamed = CertificateSpec.named("").subject("").names("localhost");
        TestAuthority authority = TestAuthority.create(folder, "authority");
        TestCertificate signed = authority.issue("signed", unnamed);
        assertThatThrownBy(() -> load(signed, ""))
                .hasMessageContainingAll(signed.cert() + " has neither a subject", "issue it again with a subject");

        Path file = Files.writeString(folder.resolve("self.crt"), EMPTY_ISSUER);
        TestCertificate self = new TestCertificate(file, signed.key(), BigInteger.ONE);
        assertThatThrownBy(() -> load(self, ""))
                .hasMessageContainingAll(self.cert() + " has an issuer without a name", "a subject, such as O=etcd");
        TestCertificate named = authority.issue("named", CertificateSpec.named("named"));
        assertThatThrownBy(() -> load(named, self.cert().toString()))
                .hasMessageContaining(self.cert() + " has an issuer without a name");
    }

    @Test
    void namesTheRemedyIfAServerPresentsAnEmptyName() {
        byte[] pem = Mutations.bytes(EMPTY_ISSUER);
        Throwable refusal = catchThrowable(
                () -> CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(pem)));
        assertThat(CertificateErrors.ofHandshake(new SSLException("Failed to parse server certificates", refusal)))
                .hasValueSatisfying(text -> assertThat(text).contains("of the server has an issuer without", "O=etcd"));
        assertThat(CertificateErrors.ofHandshake(new SSLException("closed"))).isEmpty();
    }

    @Test
    void readsTheKeyOfTokensFromACertificateWithAnEmptyIssuer() throws IOException {
        assertThat(Base64.getEncoder()
                        .encodeToString(
                                PemKeys.publicKey(Mutations.bytes(EMPTY_ISSUER)).getEncoded()))
                .isEqualTo("MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEPRE6uuxpYa6/dSTUd/+H/Iwh6ocb"
                        + "BEzVe9mXxW0KmQ2zEtnwfnH2zssjkAsT/OOXYdXstLMQlDa+n2aLYJbgHw==");
    }

    @Test
    void readsOrRefusesMutatedCertificates() throws IOException {
        TestCertificate own = TestAuthority.selfSigned(folder, "own", CertificateSpec.named("own"));
        Mutations files =
                new Mutations(IOException.class, input -> PemFiles.certificates("own.crt", Mutations.bytes(input)));
        files.checkMutationsOf(Files.readString(own.cert()));
    }

    @Test
    void readsOrRefusesMutatedKeys() throws GeneralSecurityException {
        byte[] pkcs8 = rsaKey(1024).getEncoded();
        byte[] sec1 = HexFormat.of().parseHex("3031020101" + "0420" + "11".repeat(32) + "a00a06082a8648ce3d030107");
        new Mutations(IOException.class, input -> parse(pem("PRIVATE KEY", Mutations.bytes(input))))
                .checkMutationsOf(Stream.of(pkcs8, Arrays.copyOfRange(pkcs8, 26, pkcs8.length), sec1)
                        .map(Mutations::input)
                        .toArray(String[]::new));
    }
}
