/**
 * Instrumentation of the daemon's components. Each component receives the registry as an argument,
 * and its metrics are registered only while it is open. For example, a worker exports no store
 * metrics. Decision logic is never instrumented directly, only through wrappers.
 *
 * <p>Metric names follow the Prometheus conventions. Every label has bounded cardinality: its
 * values are either constants or names of objects whose number is limited.
 */
@NullMarked
package dev.skep.server.metrics;

import org.jspecify.annotations.NullMarked;
