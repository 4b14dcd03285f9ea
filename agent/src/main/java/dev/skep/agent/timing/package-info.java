/** The clock, timers, and executor of an agent, which tests replace to control time. */
@NullMarked
package dev.skep.agent.timing;

import org.jspecify.annotations.NullMarked;
