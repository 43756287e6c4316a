/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Settings as names and text: their declarations, the syntax of their values, and the configuration file.
 *
 * <p>Starting points: {@link dev.quorate.server.config.text.TextSettings} for programs;
 * {@link dev.quorate.server.config.text.MemberFlags} to add a setting.
 *
 * <p>Each setting is declared once. Its flag, variable, key in the configuration file, help and documentation follow
 * from that. Only {@code ConfigFile} uses snakeyaml-engine, which is optional.
 *
 * <p>Source: names, keys and messages are those of etcd v3.7.1, {@code server/embed/config.go}.
 */
@NullMarked
package dev.quorate.server.config.text;

import org.jspecify.annotations.NullMarked;
