/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.security;

import dev.quorate.api.security.CredentialProvider;
import dev.quorate.api.security.PasswordHasher;
import dev.quorate.api.security.TokenSigner;
import java.io.IOException;
import java.util.Map;
import org.apiguardian.api.API;

/** Hashes passwords with bcrypt and signs tokens as JSON Web Tokens. */
@API(status = API.Status.INTERNAL)
public final class Credentials implements CredentialProvider {
    private final PasswordHasher passwords = new BcryptHasher();

    /** Creates the provider; called by {@link java.util.ServiceLoader}. */
    public Credentials() {}

    @Override
    public PasswordHasher passwords() {
        return passwords;
    }

    @Override
    public TokenSigner signer(Map<String, String> options) throws IOException {
        return new JwtSigner(JwtOptions.parse(options));
    }
}
