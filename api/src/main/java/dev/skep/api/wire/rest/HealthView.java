package dev.skep.api.wire.rest;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;

/**
 * The health condition of a stack, service, node or cluster.
 *
 * @param state {@code Healthy}, {@code Progressing}, or {@code Degraded}
 * @param reason the cause of the state as a CamelCase word, for example {@code CrashLoop}
 * @param message a human-readable explanation
 * @param since the time at which the condition began, as far as the cluster has a record of it
 */
public record HealthView(String state, String reason, String message, Instant since) {
  /** The object is in its desired state. */
  public static final String HEALTHY = "Healthy";

  /** The object is moving toward its desired state and needs no intervention. */
  public static final String PROGRESSING = "Progressing";

  /** The object is failing, or cannot reach its desired state without intervention. */
  public static final String DEGRADED = "Degraded";

  /** The reason of a node whose only problems are unsupported settings of its engine. */
  public static final String ENGINE_SETTING = "EngineSetting";

  /** All states, worst first. */
  public static final List<String> STATES = List.of(DEGRADED, PROGRESSING, HEALTHY);

  /** Orders conditions by state, worst first. */
  public static final Comparator<HealthView> WORST_FIRST =
      Comparator.comparingInt(health -> STATES.indexOf(health.state()));

  public static HealthView healthy(String reason, String message, Instant since) {
    return new HealthView(HEALTHY, reason, message, since);
  }

  public static HealthView progressing(String reason, String message, Instant since) {
    return new HealthView(PROGRESSING, reason, message, since);
  }

  public static HealthView degraded(String reason, String message, Instant since) {
    return new HealthView(DEGRADED, reason, message, since);
  }

  /** Returns whether the condition has the given state. */
  public boolean is(String expectedState) {
    return state.equals(expectedState);
  }

  /** Returns a copy whose message starts with the given text. */
  public HealthView withPrefix(String prefix) {
    return new HealthView(state, reason, prefix + message, since);
  }
}
