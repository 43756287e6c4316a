/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Private copies of Quorate's transports and of the libraries that they need. Nothing in or below this package is meant
 * for applications: a member finds the transports by itself, and prefers them to the plain ones.
 */
package dev.quorate.shaded;
