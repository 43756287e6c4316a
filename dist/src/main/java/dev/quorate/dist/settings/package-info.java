/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Settings of the server process: its command line, its environment, its help, and the flags that concern no member.
 *
 * <p>Starting points: {@link dev.quorate.dist.settings.Settings}; {@link dev.quorate.dist.settings.ProcessFlags} to add
 * a flag of the process.
 */
@NullMarked
package dev.quorate.dist.settings;

import org.jspecify.annotations.NullMarked;
