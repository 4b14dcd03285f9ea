package dev.skep.simulation;

import java.util.Optional;
import java.util.function.Supplier;

/**
 * A kind of operation that simulated operators perform, with its relative frequency.
 *
 * @param weight the frequency relative to the other kinds
 * @param factory creates an operation, or returns empty if there is no suitable target
 */
record WeightedOperation(int weight, Supplier<Optional<Operation>> factory) {}
