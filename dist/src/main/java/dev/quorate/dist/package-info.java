/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The process: command line, environment, configuration file, logging and signals.
 *
 * <p>Starting points: {@link dev.quorate.dist.Main}.
 *
 * <p>This package contains no logic of a member. Unsupported settings are errors if ignoring them would be unsafe, and
 * warnings otherwise.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdmain}, {@code server/embed/config.go}.
 */
@NullMarked
package dev.quorate.dist;

import org.jspecify.annotations.NullMarked;
