/* SPDX-License-Identifier: Apache-2.0 */
/** Contracts of the channels and of the services, and the client under faults. */
@NullMarked
package dev.quorate.tests.client;

import org.jspecify.annotations.NullMarked;
