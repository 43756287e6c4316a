/* SPDX-License-Identifier: Apache-2.0 */
/**
 * TLS of the built server: which connections it accepts, compared with etcd, and deployments with certificates.
 *
 * <p>Starting points: {@link dev.quorate.tests.tls.TlsTableIT}.
 */
@NullMarked
package dev.quorate.tests.tls;

import org.jspecify.annotations.NullMarked;
