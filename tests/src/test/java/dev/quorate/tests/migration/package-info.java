/* SPDX-License-Identifier: Apache-2.0 */
/** Tests of the migration from the v2 API, from running and from stopped clusters. */
@NullMarked
package dev.quorate.tests.migration;

import org.jspecify.annotations.NullMarked;
