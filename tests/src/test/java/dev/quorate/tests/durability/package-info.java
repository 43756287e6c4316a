/* SPDX-License-Identifier: Apache-2.0 */
/** Tests that no acknowledged write is lost in crashes, disk failures and network faults. */
@NullMarked
package dev.quorate.tests.durability;

import org.jspecify.annotations.NullMarked;
