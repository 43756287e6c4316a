/* SPDX-License-Identifier: Apache-2.0 */
/** Tests of metrics and log lines. */
@NullMarked
package dev.quorate.tests.monitoring;

import org.jspecify.annotations.NullMarked;
