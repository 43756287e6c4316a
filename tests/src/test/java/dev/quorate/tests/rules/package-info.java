/* SPDX-License-Identifier: Apache-2.0 */
/** Rules for all modules: their dependencies, the offered API, and the examples and links of the documents. */
@NullMarked
package dev.quorate.tests.rules;

import org.jspecify.annotations.NullMarked;
