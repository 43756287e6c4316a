/* SPDX-License-Identifier: Apache-2.0 */
/** The seam between the startup of a member and its log: {@link dev.quorate.server.startup.LogStartup}. */
@NullMarked
package dev.quorate.server.startup;

import org.jspecify.annotations.NullMarked;
