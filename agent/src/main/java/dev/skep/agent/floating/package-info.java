/** Holds floating addresses on this node, and runs their hooks. */
@NullMarked
package dev.skep.agent.floating;

import org.jspecify.annotations.NullMarked;
