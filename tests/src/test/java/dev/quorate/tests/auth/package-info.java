/* SPDX-License-Identifier: Apache-2.0 */
/** Tests of users, roles and tokens. */
@NullMarked
package dev.quorate.tests.auth;

import org.jspecify.annotations.NullMarked;
