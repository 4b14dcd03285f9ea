package dev.skep.cli.command.base;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.cli.progress.WaitCheck;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/** Runs waits on a clock that advances only when the waiter sleeps. */
public final class SimulatedWaits {
  /** The line that ends the error message if the operation continues. */
  public static final String CONTINUES = "It continues.";

  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();
  private Instant now = Instant.EPOCH;

  /** Returns an invocation with the simulated clock, whose output is recorded. */
  public Invocation invocation(Map<String, String> environment, Path directory) {
    return new Invocation(
        InputStream.nullInputStream(),
        new PrintStream(out, true, UTF_8),
        new PrintStream(err, true, UTF_8),
        false,
        environment,
        directory,
        () -> now,
        duration -> now = now.plus(duration),
        _ -> () -> {});
  }

  /** Returns a waiter with the given timeout, or without one. */
  public Waiter waiter(Optional<Duration> timeout) {
    return new Waiter(invocation(Map.of(), Path.of("/")), timeout);
  }

  /** Waits, and returns the error message, or an empty string if the operation succeeded. */
  public <T> String await(Duration timeout, WaitCheck<T> check) {
    try {
      waiter(Optional.of(timeout)).await(CONTINUES, check);
      return "";
    } catch (CliException e) {
      return String.valueOf(e.getMessage());
    }
  }

  /** Returns the simulated time since this object was created. */
  public Duration elapsed() {
    return Duration.between(Instant.EPOCH, now);
  }

  public String out() {
    return out.toString(UTF_8);
  }

  public String err() {
    return err.toString(UTF_8);
  }

  /** Advances the clock, as a slow request would. */
  public void advance(Duration duration) {
    now = now.plus(duration);
  }
}
