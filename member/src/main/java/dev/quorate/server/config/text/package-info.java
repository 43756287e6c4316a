/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Settings as names and text, from a program or from the configuration file.
 *
 * <p>Starting point: {@link dev.quorate.server.config.text.TextSettings}.
 *
 * <p>The names and keys follow from {@link dev.quorate.server.config.Flags}. Only {@code ConfigFile} uses
 * snakeyaml-engine, which is optional.
 *
 * <p>Source: names, keys and messages are those of etcd v3.7.1, {@code server/embed/config.go}.
 */
@NullMarked
package dev.quorate.server.config.text;

import org.jspecify.annotations.NullMarked;
