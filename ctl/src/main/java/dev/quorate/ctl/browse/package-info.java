/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Commands that etcdctl does not have: {@code tree}, {@code du}, {@code history}, {@code export} and {@code import}.
 *
 * <p>Starting point: {@link dev.quorate.ctl.browse.BrowseCommands}.
 */
@NullMarked
package dev.quorate.ctl.browse;

import org.jspecify.annotations.NullMarked;
