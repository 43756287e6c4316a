/* SPDX-License-Identifier: Apache-2.0 */
/** Tests of the scheduled backups. */
@NullMarked
package dev.quorate.server.feature.backup;

import org.jspecify.annotations.NullMarked;
