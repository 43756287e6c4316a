/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Auto-configuration for Spring Boot 3.5 and 4. Applications use the properties {@code quorate.*} and the beans, and no
 * type of this package.
 *
 * <p>Starting point: {@link dev.quorate.spring.QuorateAutoConfiguration}.
 */
@NullMarked
package dev.quorate.spring;

import org.jspecify.annotations.NullMarked;
