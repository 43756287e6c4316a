/* SPDX-License-Identifier: Apache-2.0 */
/** One small API for a store that is embedded or remote. */
@NullMarked
package dev.quorate;

import org.jspecify.annotations.NullMarked;
