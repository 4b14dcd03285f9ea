package dev.skep.api.wire.rest;

import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Reason;
import dev.skep.api.model.Remedy;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.Kind;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The health condition of a stack, service, node, Git source or cluster.
 *
 * @param state {@code Healthy}, {@code Progressing}, or {@code Degraded}
 * @param reason the cause of the state as a CamelCase word, for example {@code CrashLoop}. A later
 *     release can add reasons.
 * @param message a human-readable explanation
 * @param since the time at which the condition began, as far as the cluster has a record of it
 * @param remedies the commands that resolve or diagnose a degraded condition. The first one never
 *     loses data. A manager of an earlier release sends none.
 * @param warnings what a healthy condition does not prove, such as the error rate of an update that
 *     had too few requests. Commands that wait for the object print them.
 */
public record HealthView(
    String state,
    String reason,
    String message,
    Instant since,
    List<ReasonView.Remedy> remedies,
    List<String> warnings) {
  /** The object is in its desired state. */
  public static final String HEALTHY = "Healthy";

  /** The object is moving toward its desired state and needs no intervention. */
  public static final String PROGRESSING = "Progressing";

  /** The object is failing, or cannot reach its desired state without intervention. */
  public static final String DEGRADED = "Degraded";

  /** All states, worst first. */
  public static final List<String> STATES = List.of(DEGRADED, PROGRESSING, HEALTHY);

  /** Orders conditions by state, worst first. */
  public static final Comparator<HealthView> WORST_FIRST =
      Comparator.comparingInt(health -> STATES.indexOf(health.state()));

  public HealthView {
    remedies = Immutable.list(remedies);
    warnings = Immutable.list(warnings);
  }

  /** Creates a condition without warnings. */
  public HealthView(
      String state,
      String reason,
      String message,
      Instant since,
      List<ReasonView.Remedy> remedies) {
    this(state, reason, message, since, remedies, List.of());
  }

  public static HealthView healthy(HealthReason reason, String message, Instant since) {
    return new HealthView(HEALTHY, reason.wireName(), message, since, List.of());
  }

  public static HealthView progressing(HealthReason reason, String message, Instant since) {
    return new HealthView(PROGRESSING, reason.wireName(), message, since, List.of());
  }

  public static HealthView degraded(HealthReason reason, String message, Instant since) {
    return new HealthView(DEGRADED, reason.wireName(), message, since, List.of());
  }

  /** Creates a degraded condition that has the message and the remedies of its cause. */
  public static HealthView degraded(HealthReason reason, Reason cause, Instant since) {
    return degraded(reason, cause.message(), since).withRemedies(cause.remedies());
  }

  /** Returns whether the condition has the given state. */
  public boolean is(String expectedState) {
    return state.equals(expectedState);
  }

  /** Returns whether the condition has the given reason. */
  public boolean is(HealthReason expected) {
    return reason.equals(expected.wireName());
  }

  /** Returns whether the condition has one of the given reasons. */
  public boolean isAny(Collection<HealthReason> expected) {
    return expected.stream().anyMatch(this::is);
  }

  /** Returns the reason, or {@link HealthReason#UNKNOWN} if only another release knows it. */
  public HealthReason knownReason() {
    return HealthReason.named(reason).orElse(HealthReason.UNKNOWN);
  }

  /** Returns a copy whose message starts with the given text. */
  public HealthView withPrefix(String prefix) {
    return new HealthView(state, reason, prefix + message, since, remedies, warnings);
  }

  /** Returns a copy that has the given warnings. */
  public HealthView withWarnings(List<String> replacement) {
    return new HealthView(state, reason, message, since, remedies, replacement);
  }

  /** Returns a copy whose message ends with the given text. */
  public HealthView withSuffix(String suffix) {
    return new HealthView(state, reason, message + suffix, since, remedies, warnings);
  }

  /** Returns a copy that also has a remedy that cannot lose data. */
  public HealthView withRemedy(String command, String description) {
    return withRemedies(List.of(Remedy.safe(command, description)));
  }

  /** Returns a copy that also has the given remedies. Safe remedies come first. */
  public HealthView withRemedies(List<Remedy> more) {
    List<ReasonView.Remedy> all =
        Stream.concat(
                remedies.stream(),
                more.stream()
                    .map(it ->
                        new ReasonView.Remedy(it.command(), it.description(), it.losesData())))
            .distinct()
            .sorted(Comparator.comparing(ReasonView.Remedy::losesData))
            .toList();
    return new HealthView(state, reason, message, since, all, warnings);
  }

  /**
   * Adds the {@linkplain HealthReason#remedy reason's remedy} if the object is degraded and has no
   * safe one.
   */
  public HealthView withDefaultRemedy(Kind kind, String name) {
    return is(DEGRADED) && remedies.stream().allMatch(ReasonView.Remedy::losesData)
        ? withRemedies(List.of(knownReason().remedy(kind, name)))
        : this;
  }

  /** Returns the first remedy, unless the message already quotes its command. */
  public Optional<ReasonView.Remedy> unmentionedRemedy() {
    return remedies.stream().findFirst().filter(it -> !message.contains("'" + it.command() + "'"));
  }
}
