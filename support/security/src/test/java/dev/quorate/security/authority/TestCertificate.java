/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.security.authority;

import java.math.BigInteger;
import java.nio.file.Path;

/**
 * Files of a certificate.
 *
 * @param cert certificate and intermediate certificates in PEM
 * @param key private key in PEM
 * @param serial serial number of the certificate
 */
public record TestCertificate(Path cert, Path key, BigInteger serial) {}
