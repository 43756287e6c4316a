/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The loads of {@code dev/measure/applications}: what a Java program does with a coordination store, through the client
 * library of each system. Start with {@link dev.quorate.bench.application.ApplicationLoad}.
 */
@NullMarked
package dev.quorate.bench.application;

import org.jspecify.annotations.NullMarked;
