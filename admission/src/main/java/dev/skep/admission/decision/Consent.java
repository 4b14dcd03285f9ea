package dev.skep.admission.decision;

import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The harmful consequences that a requester accepts. Force is easily added out of habit, so it
 * never covers a volume: the requester must name each one.
 *
 * @param force whether to accept the consequences that abandon no volume
 * @param volumes the names of the volumes that the request may abandon
 */
public record Consent(boolean force, Set<String> volumes) {
  /** Accepts nothing. */
  public static final Consent NONE = of(false);

  public Consent {
    volumes = Set.copyOf(volumes);
  }

  /** Returns a consent that names no volume. */
  public static Consent of(boolean force) {
    return new Consent(force, Set.of());
  }

  /** Returns the least consent that covers the warnings. */
  public static Consent neededFor(List<AdmissionWarning> warnings) {
    return new Consent(
        warnings.stream().anyMatch(it -> it.requiresForce() && it.volumes().isEmpty()),
        warnings.stream().flatMap(it -> it.volumes().stream()).collect(Collectors.toSet()));
  }

  /** Returns whether a request with this warning may proceed. */
  public boolean covers(AdmissionWarning warning) {
    return warning.volumes().isEmpty()
        ? force || !warning.requiresForce()
        : volumes.containsAll(warning.volumes());
  }

  /** Returns the command-line flags that give this consent. */
  public String flags() {
    return flags("--force");
  }

  /** Like {@link #flags()}, for a command that has another flag in place of {@code --force}. */
  public String flags(String forceFlag) {
    return Stream.concat(
            Stream.of(forceFlag).filter(_ -> force),
            volumes.stream().sorted().map(name -> "--abandon-volume " + name))
        .collect(Collectors.joining(" "));
  }

  /** Returns the advice to repeat a command with the flags that give this consent. */
  public String advice() {
    return "use " + flags();
  }

  /**
   * Rejects a request unless this consent covers all of its warnings.
   *
   * @param advice describes how the requester gives the consent that the request needs
   */
  public void require(List<AdmissionWarning> warnings, Function<Consent, String> advice) {
    List<AdmissionWarning> harms = warnings.stream().filter(it -> !covers(it)).toList();
    if (!harms.isEmpty()) {
      List<String> messages = harms.stream().map(AdmissionWarning::message).toList();
      throw new RejectedException(
          new Rejection.ForceRequired(
              String.join("\n", AdmissionWarning.truncate(messages)),
              neededFor(harms).volumes().stream()
                  .filter(it -> !volumes.contains(it))
                  .sorted()
                  .toList(),
              advice.apply(neededFor(warnings))));
    }
  }
}
