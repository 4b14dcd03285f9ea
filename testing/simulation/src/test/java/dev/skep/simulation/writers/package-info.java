/**
 * Verifies the writer table in the package documentation of {@code dev.skep.controllers}, which
 * lists the controller that writes each system-managed field.
 *
 * <p>The table is parsed from the source file, so the documentation cannot diverge from the tests.
 * It is compared with the fields of the model, and with the mutations that the controllers plan in
 * a scenario that exercises every row.
 */
@NullMarked
package dev.skep.simulation.writers;

import org.jspecify.annotations.NullMarked;
