package dev.skep.cli.command.base;

import dev.skep.manifests.values.GoDuration;
import dev.skep.manifests.values.InvalidValueException;
import java.time.Duration;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Converts an option value to a non-negative duration, using {@link GoDuration}. */
public final class DurationConverter implements ITypeConverter<Duration> {
  @Override
  public Duration convert(String text) {
    try {
      Duration duration = GoDuration.parse(text);
      if (duration.isNegative()) {
        throw new TypeConversionException(
            "invalid duration '" + text + "': it must not be negative");
      }
      return duration;
    } catch (InvalidValueException e) {
      throw new TypeConversionException(e.problem());
    }
  }

  /**
   * Converts a duration that can also be a whole number of days, such as {@code 7d}.
   *
   * @throws TypeConversionException if the text is neither
   */
  public static Duration convertWithDays(String text) {
    if (text.matches("[0-9]{1,6}d")) {
      return Duration.ofDays(Long.parseLong(text.substring(0, text.length() - 1)));
    }
    try {
      return new DurationConverter().convert(text);
    } catch (TypeConversionException e) {
      throw new TypeConversionException(
          "invalid duration '" + text + "': use the unit s, m, h or d, as in 8h or 90d");
    }
  }
}
