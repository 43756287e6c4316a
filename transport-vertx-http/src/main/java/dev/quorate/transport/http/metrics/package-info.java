/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Counters, gauges and histograms, and their text for Prometheus. Does not depend on Vert.x.
 *
 * <p>Starting point: {@link dev.quorate.transport.http.metrics.MetricRegistry}.
 */
@NullMarked
package dev.quorate.transport.http.metrics;

import org.jspecify.annotations.NullMarked;
