/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Quotas per prefix: the rules, the usage of each prefix, and the check of a write before it is proposed.
 *
 * <p>Starting points: {@link dev.quorate.quota.QuotaRules}, {@link dev.quorate.quota.PrefixUsage}.
 */
@NullMarked
package dev.quorate.quota;

import org.jspecify.annotations.NullMarked;
