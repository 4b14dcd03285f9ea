package dev.skep.testbed.measurement;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/**
 * Appends measurements to the file named by the {@code SKEP_MEASUREMENTS} environment variable, or
 * discards them if it is not set. Methods throw {@link UncheckedIOException} if the file cannot be
 * written.
 */
public final class MeasurementLog {
  private MeasurementLog() {}

  /** Runs the calibration workload and records the given CPU-bound duration as a ratio to it. */
  public static void recordTime(String name, double nanos) {
    cost(name + " / calibration", nanos / CalibrationWorkload.medianNanos());
  }

  /**
   * Records a measurement, either an absolute quantity or a ratio to a baseline from the same
   * benchmark run. The name should identify the unit or baseline. Lower is better.
   */
  public static void cost(String name, double cost) {
    @Nullable String file = System.getenv("SKEP_MEASUREMENTS");
    if (file == null) {
      return;
    }
    try {
      Files.writeString(
          Path.of(file),
          new Measurement(name, cost).toLine() + "\n",
          StandardOpenOption.CREATE,
          StandardOpenOption.APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException(
          "cannot write the file specified by SKEP_MEASUREMENTS: " + file, e);
    }
  }
}
