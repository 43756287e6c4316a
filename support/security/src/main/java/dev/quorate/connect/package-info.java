/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Blocking outgoing connections, and HTTP/1.1 on them. The HTTP clients of the JDK do not expose their sockets, so they
 * can neither use TCP keep-alive nor try all addresses of a name.
 */
@NullMarked
package dev.quorate.connect;

import org.jspecify.annotations.NullMarked;
