/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.runtime;

import dev.quorate.api.security.PasswordHasher;
import dev.quorate.api.security.TokenSigner;
import java.util.concurrent.Executor;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Password hasher and token signer.
 *
 * @param hasher hashes passwords
 * @param executor runs the hasher on few threads, which do no other work
 * @param signer signs and verifies tokens; null if the member uses simple tokens
 */
@API(status = API.Status.INTERNAL)
public record Credentials(
        PasswordHasher hasher, Executor executor, @Nullable TokenSigner signer) {}
