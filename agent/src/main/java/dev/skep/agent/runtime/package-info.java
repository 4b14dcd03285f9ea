/**
 * The interface between the agent and a container runtime, and a simulated implementation of it.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>Every operation is idempotent.
 *   <li>Operations do not wait for their effects. For example, stopping only sends a signal, and
 *       the caller observes the result.
 *   <li>A runtime modifies only the containers that it created for its own node.
 *   <li>Errors are reported as subclasses of the sealed {@link
 *       dev.skep.agent.runtime.RuntimeFailure}.
 * </ul>
 */
@NullMarked
package dev.skep.agent.runtime;

import org.jspecify.annotations.NullMarked;
