/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Tests of the peer protocol against real etcd, with a fake follower run by the test.
 *
 * <p>Starting point: {@link dev.quorate.tests.peer.PeerProtocolIT}.
 */
@NullMarked
package dev.quorate.tests.peer;

import org.jspecify.annotations.NullMarked;
