/* SPDX-License-Identifier: Apache-2.0 */
/** The exception with which a removed member ends. Applications import it under this name. */
@NullMarked
package dev.quorate.server.app;

import org.jspecify.annotations.NullMarked;
