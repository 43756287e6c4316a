/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.security;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.platform.DurationText;
import dev.quorate.api.security.TokenSigner;
import java.security.PublicKey;
import java.util.Base64;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.zip.CRC32;
import org.jose4j.json.JsonUtil;
import org.jose4j.jwa.AlgorithmConstraints;
import org.jose4j.jwa.AlgorithmConstraints.ConstraintType;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.lang.JoseException;
import org.jspecify.annotations.Nullable;

/**
 * JSON Web Tokens with the claims {@code username}, {@code revision} and {@code exp}.
 *
 * <p>Accepts only tokens of the configured algorithm. Otherwise a client could sign a token with the public key as a
 * shared secret, or leave it unsigned.
 *
 * <p>Source: etcd v3.7.1, {@code server/auth/jwt.go}.
 */
final class JwtSigner implements TokenSigner {
    private static final double MILLIS = 1000;
    private static final int VERIFIED_MAX = 4096;
    private static final int VERIFIED_CHARS_MAX = 4 << 20;
    private static final int ED25519_SIGNATURE_CHARS = 86;

    private final JwtOptions options;
    private final AlgorithmConstraints constraints;

    /** Tokens with a valid signature, since checking one takes up to a millisecond. Sorted by last use. */
    private final Map<String, Claims> verified = new LinkedHashMap<>(16, 0.75f, true);

    /** Total length of the verified tokens. Guarded by {@link #verified}. */
    private long verifiedChars;

    JwtSigner(JwtOptions options) {
        this.options = options;
        constraints = new AlgorithmConstraints(ConstraintType.PERMIT, options.algorithm());
    }

    /** A shared secret may be guessable, so not even its hash is shown. */
    @Override
    public String describe() {
        CRC32 checksum = new CRC32();
        if (options.keys().verifying() instanceof PublicKey key) {
            checksum.update(key.getEncoded());
        }
        return ",sign-method=" + options.algorithm() + ",ttl=" + DurationText.format(options.ttl())
                + (checksum.getValue() == 0 ? "" : " with the signing key " + Long.toHexString(checksum.getValue()));
    }

    @Override
    public String sign(Content content, long nowMillis) {
        if (options.keys().signing() == null) {
            throw EtcdError.TOKEN_VERIFY_ONLY.exception();
        }
        Map<String, Object> claims = new LinkedHashMap<>();
        claims.put("username", content.user());
        claims.put("revision", content.revision());
        claims.put("exp", Math.floorDiv(nowMillis + options.ttl().toMillis(), 1000));
        JsonWebSignature token = new JsonWebSignature();
        token.setAlgorithmHeaderValue(options.algorithm());
        token.setHeader("typ", "JWT");
        token.setPayload(JsonUtil.toJson(claims));
        token.setKey(options.keys().signing());
        token.setDoKeyValidation(false); // the library requires longer keys than etcd
        try {
            return token.getCompactSerialization();
        } catch (JoseException e) {
            throw new IllegalStateException("the key for tokens cannot sign", e); // its type was checked at the start
        }
    }

    @Override
    public @Nullable Content verify(String token, long nowMillis) {
        Claims claims;
        synchronized (verified) {
            claims = verified.get(token);
        }
        if (claims == null) {
            claims = claims(token);
            if (claims == null) {
                return null;
            }
            remember(token, claims);
        }
        return nowMillis >= claims.firstMillis && nowMillis < claims.endMillis ? claims.content : null;
    }

    private void remember(String token, Claims claims) {
        synchronized (verified) {
            verifiedChars += verified.put(token, claims) == null ? token.length() : 0;
            Iterator<String> oldest = verified.keySet().iterator();
            while (verified.size() > VERIFIED_MAX || verifiedChars > VERIFIED_CHARS_MAX) {
                verifiedChars -= oldest.next().length();
                oldest.remove();
            }
        }
    }

    private @Nullable Claims claims(String token) {
        JsonWebSignature signed = new JsonWebSignature();
        signed.setAlgorithmConstraints(constraints);
        signed.setKey(options.keys().verifying());
        signed.setDoKeyValidation(false);
        try {
            for (String part : token.split("\\.", -1)) {
                Base64.getUrlDecoder().decode(part); // the library ignores invalid characters
            }
            signed.setCompactSerialization(token);
            // The JDK ignores bytes after an Ed25519 signature.
            boolean complete = !options.algorithm().equals("EdDSA")
                    || signed.getEncodedSignature().length() == ED25519_SIGNATURE_CHARS;
            return complete && signed.verifySignature() ? Claims.of(JsonUtil.parseJson(signed.getPayload())) : null;
        } catch (JoseException | RuntimeException | StackOverflowError e) {
            // The library casts and prints header values before it checks the signature. Its messages contain the
            // token.
            return null;
        }
    }

    /**
     * Claims of a token with a valid signature.
     *
     * @param content user and revision
     * @param firstMillis start of the validity
     * @param endMillis end of the validity, exclusive
     */
    private record Claims(Content content, double firstMillis, double endMillis) {
        /** As in etcd, a token without {@code exp} does not expire: a provider of tokens may omit it. */
        static @Nullable Claims of(Map<String, Object> claims) {
            Object first = claims.getOrDefault("nbf", Double.NEGATIVE_INFINITY);
            Object end = claims.getOrDefault("exp", Double.POSITIVE_INFINITY);
            return first instanceof Number from
                            && end instanceof Number to
                            && claims.get("username") instanceof String user
                            && claims.get("revision") instanceof Number revision
                            && revision.doubleValue() >= 0
                    ? new Claims(
                            new Content(user, revision.longValue()),
                            from.doubleValue() * MILLIS,
                            to.doubleValue() * MILLIS)
                    : null;
        }
    }
}
