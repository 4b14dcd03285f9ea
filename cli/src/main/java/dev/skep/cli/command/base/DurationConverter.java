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
}
