/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Serves the console: a static page that calls the JSON gateway with the rights of its user.
 *
 * <p>Starting point: {@link dev.quorate.transport.http.console.ConsoleRoutes}. The files of the page are the resources
 * of this package. They contain no data, so reading them needs no permissions.
 */
@NullMarked
package dev.quorate.transport.http.console;

import org.jspecify.annotations.NullMarked;
