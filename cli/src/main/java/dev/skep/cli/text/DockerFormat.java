package dev.skep.cli.text;

import dev.skep.api.value.ImageName;
import dev.skep.api.value.PushedImage;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.List;
import java.util.Locale;

/** Formats IDs, names and quantities as the Docker CLI does. */
public final class DockerFormat {
  /** Length of a truncated ID. */
  private static final int SHORT_ID_LENGTH = 12;

  private static final int KIBI = 1024;
  private static final List<String> UNITS = List.of("B", "KiB", "MiB", "GiB", "TiB", "PiB");
  private static final double BILLION = 1e9;

  private DockerFormat() {}

  /** Returns the short form of an ID, or the full ID if truncation is disabled. */
  public static String id(String id, boolean noTrunc) {
    return noTrunc || id.length() <= SHORT_ID_LENGTH ? id : id.substring(0, SHORT_ID_LENGTH);
  }

  /** Shortens a string to a maximum number of code points, including the final ellipsis. */
  static String truncate(String text, int maxLength) {
    return text.codePointCount(0, text.length()) <= maxLength
        ? text
        : text.substring(0, text.offsetByCodePoints(0, maxLength - 1)) + "…";
  }

  /** Capitalizes the first letter, for example {@code ready} to {@code Ready}. */
  public static String capitalize(String word) {
    return word.isEmpty()
        ? word
        : word.substring(0, 1).toUpperCase(Locale.ROOT) + word.substring(1);
  }

  /**
   * Returns an image reference without its digest, or the full reference if truncation is disabled.
   */
  public static String image(String image, boolean noTrunc) {
    return noTrunc
        ? image
        : PushedImage.parse(image)
            .map(PushedImage::displayName)
            .orElseGet(() -> ImageName.of(image).tagged());
  }

  /** Formats a byte count with at most four significant digits, for example {@code 23.54GiB}. */
  public static String bytes(long count) {
    double value = count;
    int unit = 0;
    while (value >= KIBI && unit < UNITS.size() - 1) {
      value /= KIBI;
      unit++;
    }
    BigDecimal rounded = new BigDecimal(value).round(new MathContext(4)).stripTrailingZeros();
    return rounded.toPlainString() + UNITS.get(unit);
  }

  /** Formats nano-CPUs as a number of CPUs, for example {@code 0.5}. */
  public static String cpus(long nanoCpus) {
    double cpus = nanoCpus / BILLION;
    return cpus == Math.rint(cpus) ? String.valueOf((long) cpus) : String.valueOf(cpus);
  }
}
