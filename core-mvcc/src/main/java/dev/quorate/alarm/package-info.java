/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Active alarms, and the storage quota that raises the alarm {@code NOSPACE}.
 *
 * <p>Starting points: {@link dev.quorate.alarm.AlarmStore}, {@link dev.quorate.alarm.Quota}.
 */
@NullMarked
package dev.quorate.alarm;

import org.jspecify.annotations.NullMarked;
