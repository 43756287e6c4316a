/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Private copies of the client's channel and of the libraries that it needs. Nothing in or below this package is meant
 * for applications: {@code Quorate.open} finds the copy by itself, and prefers it to the original.
 */
package dev.quorate.shaded.client;
