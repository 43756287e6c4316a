/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The settings of a member, their values and their rules.
 *
 * <p>Starting points: {@link dev.quorate.server.config.Flags} declares each setting;
 * {@link dev.quorate.server.config.MemberConfig} holds the values; {@link dev.quorate.server.config.ConfigRules} checks
 * them together.
 *
 * <p>Values only: nothing here opens a file or a connection. A setting is declared once, and the parts of a member read
 * it from the configuration.
 *
 * <p>Source: the names and defaults are those of etcd v3.7.1, {@code server/embed/config.go}.
 */
@NullMarked
package dev.quorate.server.config;

import org.jspecify.annotations.NullMarked;
