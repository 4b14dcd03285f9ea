/** Tests for the node agent. */
@NullMarked
package dev.skep.agent;

import org.jspecify.annotations.NullMarked;
