/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Stores and clusters for the tests of an application: {@link dev.quorate.junit.QuorateTest} for JUnit 5 and 6, and
 * {@link dev.quorate.junit.TestCluster} for any other test.
 */
@NullMarked
package dev.quorate.junit;

import org.jspecify.annotations.NullMarked;
