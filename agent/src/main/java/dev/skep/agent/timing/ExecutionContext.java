package dev.skep.agent.timing;

import java.time.InstantSource;
import java.util.concurrent.Executor;

/**
 * The clock, timers and executor that an agent uses.
 *
 * @param clock the source of the current time
 * @param timers schedules delayed callbacks
 * @param executor runs blocking work; it should use virtual threads
 */
public record ExecutionContext(InstantSource clock, Timers timers, Executor executor) {}
