/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Auto-configuration for Spring Boot 4. Applications use the properties {@code quorate.*} and the beans. The only type
 * for them is {@link dev.quorate.spring.QuorateConfigChangedEvent}.
 *
 * <p>Starting points: {@link dev.quorate.spring.QuorateAutoConfiguration}, and {@code ConfigStartup} for imports.
 */
@NullMarked
package dev.quorate.spring;

import org.jspecify.annotations.NullMarked;
