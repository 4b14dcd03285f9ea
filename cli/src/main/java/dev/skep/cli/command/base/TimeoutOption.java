package dev.skep.cli.command.base;

import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;

/** The {@code --timeout} option of every command that waits, and the source of its waiter. */
public final class TimeoutOption {
  /** The value that disables the timeout. It is the default if the duration depends on the data. */
  public static final String NONE = "none";

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      converter = Converter.class,
      description = "Maximum time to wait, such as 30s, 2m or none (default: ${DEFAULT-VALUE})")
  private Limit limit;

  private @Nullable Waiter waiter;

  /**
   * Creates the option.
   *
   * @param defaultValue a duration such as {@code 5m}, or {@link #NONE}
   */
  public TimeoutOption(String defaultValue) {
    limit = new Limit(defaultValue);
  }

  /** Returns the command's only waiter. The timeout starts at the first call. */
  public Waiter waiter(Invocation invocation) {
    if (waiter == null) {
      waiter = new Waiter(invocation, limit.duration());
    }
    return waiter;
  }

  record Limit(String text) {
    /** Parses the value on demand, because the help instantiates commands only to list them. */
    Optional<Duration> duration() {
      return text.equals(NONE)
          ? Optional.empty()
          : Optional.of(new DurationConverter().convert(text));
    }

    /** Returns the value as the help shows it. */
    @Override
    public String toString() {
      return text;
    }
  }

  static final class Converter implements ITypeConverter<Limit> {
    @Override
    public Limit convert(String text) {
      if (!text.equals(NONE)) {
        // Reject an invalid value before the command changes anything.
        new DurationConverter().convert(text);
      }
      return new Limit(text);
    }
  }
}
