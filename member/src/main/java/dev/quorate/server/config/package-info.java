/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Configuration of a member, in groups of related settings.
 *
 * <p>Starting points: {@link dev.quorate.server.config.MemberConfig}; {@link dev.quorate.server.config.ConfigRules} for
 * its rules; {@link dev.quorate.server.config.text} for its flags.
 *
 * <p>Values only: nothing here opens a file or a connection. A setting is declared once, in its group; the parts of a
 * member receive the group and not a copy of its values.
 *
 * <p>Source: the defaults are those of etcd v3.7.1, {@code server/embed/config.go}.
 */
@NullMarked
package dev.quorate.server.config;

import org.jspecify.annotations.NullMarked;
