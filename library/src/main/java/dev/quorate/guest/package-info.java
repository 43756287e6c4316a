/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The boundary between an application and the services of a member or a connection. It keeps the code of the
 * application off their threads, and ends all calls when the services stop.
 *
 * <p>Starting point: {@link dev.quorate.guest.GuestServices}.
 */
@NullMarked
package dev.quorate.guest;

import org.jspecify.annotations.NullMarked;
