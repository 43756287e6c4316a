/* SPDX-License-Identifier: Apache-2.0 */
/** Creates certificates for tests of this module and of others. */
@org.jspecify.annotations.NullMarked
package dev.quorate.security.authority;
