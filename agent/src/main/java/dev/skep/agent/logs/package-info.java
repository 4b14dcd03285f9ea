/** Stores the logs of removed containers on their node. */
@NullMarked
package dev.skep.agent.logs;

import org.jspecify.annotations.NullMarked;
