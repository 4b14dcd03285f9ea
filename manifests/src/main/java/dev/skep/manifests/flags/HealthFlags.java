package dev.skep.manifests.flags;

import dev.skep.api.model.ContainerSpec.HealthCheck;
import dev.skep.manifests.values.GoDuration;
import dev.skep.manifests.values.InvalidValueException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Applies the health check flags to a service's health check. */
record HealthFlags(FlagValues flags) {
  private static final Duration MIN_DURATION = Duration.ofMillis(1);
  private static final List<String> NAMES =
      List.of(
          "health-cmd",
          "health-interval",
          "health-timeout",
          "health-start-period",
          "health-start-interval",
          "health-retries");
  private static final HealthCheck INHERITED =
      new HealthCheck(List.of(), null, null, null, null, 0);

  @Nullable HealthCheck applyTo(@Nullable HealthCheck current) throws InvalidFlagException {
    boolean hasHealthFlags = flags.firstOf(NAMES).isPresent();
    if (flags.flag("no-healthcheck", false)) {
      if (hasHealthFlags) {
        throw InvalidFlagException.invalid("--no-healthcheck conflicts with --health-* options");
      }
      return new HealthCheck(List.of("NONE"), null, null, null, null, 0);
    }
    if (!hasHealthFlags) {
      return current;
    }
    HealthCheck base =
        current == null || current.test().equals(List.of("NONE")) ? INHERITED : current;
    Optional<String> command = flags.text("health-cmd");
    List<String> test =
        command
            .map(text -> text.isEmpty() ? List.<String>of() : List.of("CMD-SHELL", text))
            .orElse(base.test());
    return new HealthCheck(
        test,
        duration("health-interval", base.interval()),
        duration("health-timeout", base.timeout()),
        duration("health-start-period", base.startPeriod()),
        duration("health-start-interval", base.startInterval()),
        flags.number("health-retries", base.retries()));
  }

  /**
   * Parses a duration flag. A value of zero returns null, which means that the image's setting
   * applies.
   */
  private @Nullable Duration duration(String name, @Nullable Duration current)
      throws InvalidFlagException {
    if (!flags.has(name)) {
      return current;
    }
    Duration duration = flags.value(name, HealthFlags::parseDuration, () -> Duration.ZERO);
    return duration.isZero() ? null : duration;
  }

  private static Duration parseDuration(String text) throws InvalidValueException {
    Duration duration = GoDuration.parse(text);
    if (!duration.isZero() && duration.compareTo(MIN_DURATION) < 0) {
      throw new InvalidValueException("'" + text + "' is less than the minimum of 1ms");
    }
    return duration;
  }
}
