/* SPDX-License-Identifier: Apache-2.0 */
/**
 * TLS certificates and keys, read from files or self-signed; certificate trust; password hashing; signed tokens.
 *
 * <p>Starting points: {@link dev.quorate.security.PemTls}, {@link dev.quorate.security.CertificateTrust},
 * {@link dev.quorate.security.Credentials}.
 *
 * <p>The JDK parses certificates and their keys, implements TLS and validates certificate paths. Bouncy Castle creates
 * certificates and reads revocation lists and the keys of tokens. {@link dev.quorate.security.PemTls#loadClient} must
 * work without it, because the command line does not have it. No security provider is registered in the JVM, because it
 * may belong to an embedding program. Only the jar {@code bcprov} is used: the others work only with its exact version,
 * which such a program may replace.
 *
 * <p>Source: etcd v3.7.1, {@code client/pkg/transport/listener.go}, {@code client/pkg/tlsutil}.
 */
@NullMarked
package dev.quorate.security;

import org.jspecify.annotations.NullMarked;
