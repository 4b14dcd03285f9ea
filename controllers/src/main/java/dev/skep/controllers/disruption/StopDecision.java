package dev.skep.controllers.disruption;

import java.time.Duration;
import java.time.Instant;

/** When a task stops for a {@link StopCause}. */
public sealed interface StopDecision {
  /** The task stops immediately, and its slot is treated as if the task had been lost. */
  record Now() implements StopDecision {}

  /** The task stops in a commit that claims its disruption budget. */
  record WithinBudget() implements StopDecision {}

  /** The task stops when its replacement runs, or at the deadline of the cause. */
  record AfterReplacement() implements StopDecision {}

  /** The task runs until another node takes over its volumes or its floating addresses. */
  record AfterHandover() implements StopDecision {}

  /** The task stops when another slot of its service serves, or at the deadline. */
  record ByDeadline(Instant deadline) implements StopDecision {}

  /** The task may finish its one-time work, and is stopped if that exceeds the timeout. */
  record AfterCompletion(Duration timeout) implements StopDecision {}

  /** The cause does not justify a stop. */
  record Never() implements StopDecision {}
}
