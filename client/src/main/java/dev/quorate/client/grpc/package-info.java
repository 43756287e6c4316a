/* SPDX-License-Identifier: Apache-2.0 */
/** The channel on grpc-java, with whichever transport is on the class path. */
@NullMarked
package dev.quorate.client.grpc;

import org.jspecify.annotations.NullMarked;
