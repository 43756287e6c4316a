/* SPDX-License-Identifier: Apache-2.0 */
/** Model tests of the commands for stopped members. */
package dev.quorate.dist.offline;
