package dev.skep.testbed.figures;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/**
 * Collects the figures of a run in the file that the environment's {@code SKEP_FIGURES} names;
 * without it they are not kept. Methods throw {@link UncheckedIOException} if it cannot be written.
 */
public final class FigureLog {
  private FigureLog() {}

  /**
   * Keeps a time that depends on the processor, as a ratio to a reference work that is done now.
   */
  public static void time(String name, double nanos) {
    cost(name + " / reference work", nanos / ReferenceWork.nanos());
  }

  /**
   * Keeps an amount, or a ratio to a peer of the same run; its name says of what. Less is better.
   */
  public static void cost(String name, double cost) {
    @Nullable String file = System.getenv("SKEP_FIGURES");
    if (file == null) {
      return;
    }
    try {
      Files.writeString(
          Path.of(file),
          new Figure(name, cost).line() + "\n",
          StandardOpenOption.CREATE,
          StandardOpenOption.APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException(
          "SKEP_FIGURES names a file that cannot be written: " + file, e);
    }
  }
}
