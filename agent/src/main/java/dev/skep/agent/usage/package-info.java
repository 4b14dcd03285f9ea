/**
 * Measures the CPU, memory and network usage of a node's tasks every ten seconds and keeps the
 * samples for one hour.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>Counters are read from the kernel, never from the engine, so measuring a hundred tasks
 *       takes only milliseconds.
 *   <li>Samples are kept only in the node's memory.
 *   <li>Rates do not include resources consumed before measurement began.
 * </ul>
 */
@NullMarked
package dev.skep.agent.usage;

import org.jspecify.annotations.NullMarked;
