/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Sends spans of calls to an OpenTelemetry collector. Starting point: {@link dev.quorate.tracing.OtlpTracerProvider}.
 *
 * <p>Source: etcd v3.7.1, {@code server/embed/config_tracing.go}; otelgrpc v0.68.0, {@code stats_handler.go}.
 */
@NullMarked
package dev.quorate.tracing;

import org.jspecify.annotations.NullMarked;
