/* SPDX-License-Identifier: Apache-2.0 */
/** A load on temporary members, which records the classes for the class-data archive. */
@NullMarked
package dev.quorate.dist.warmup;

import org.jspecify.annotations.NullMarked;
