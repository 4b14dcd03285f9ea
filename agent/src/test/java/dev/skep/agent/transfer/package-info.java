/** Tests for the node side of volume transfers. */
@NullMarked
package dev.skep.agent.transfer;

import org.jspecify.annotations.NullMarked;
