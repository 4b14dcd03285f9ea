package dev.skep.api.wire.compose;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.Locale;
import java.util.Set;

/** Formats the values of a service spec in Compose file syntax. */
public final class ComposeValues {
  /** Length of an abbreviated digest, chosen to be readable while keeping collisions unlikely. */
  private static final int SHORT_DIGEST_LENGTH = 12;

  private static final Set<String> BYTE_COMPONENTS =
      Set.of("memoryBytes", "tmpfsSizeBytes", "shmBytes", "memorySwapBytes");
  private static final Set<String> DURATION_COMPONENTS =
      Set.of(
          "delay",
          "monitor",
          "window",
          "interval",
          "timeout",
          "startPeriod",
          "startInterval",
          "stopGracePeriod",
          "stopAfter",
          "scaleUpWindow",
          "scaleDownWindow",
          "every",
          "maxPause",
          "maxAge",
          "minAge",
          "duration",
          "lease");
  private static final Set<String> ENUM_COMPONENTS =
      Set.of(
          "onFailure",
          "order",
          "condition",
          "type",
          "mode",
          "protocol",
          "pull",
          "concurrency",
          "failover",
          "missedFires");

  private ComposeValues() {}

  /**
   * Formats a value in Compose file syntax.
   *
   * @param component the name of the record component that holds the value
   */
  public static String of(String component, Object value) {
    if (value instanceof Number number) {
      return of(component, number);
    }
    String text = value.toString();
    if (component.equals("digest")) {
      return digest(text);
    } else if (DURATION_COMPONENTS.contains(component) && text.startsWith("PT")) {
      return duration(Duration.parse(text));
    } else if (ENUM_COMPONENTS.contains(component)) {
      String lowercase = text.toLowerCase(Locale.ROOT);
      // Dependency conditions keep their underscores. All other enum values use hyphens.
      return lowercase.startsWith("service_") ? lowercase : lowercase.replace('_', '-');
    }
    return text;
  }

  private static String of(String component, Number number) {
    if (component.equals("nanoCpus")) {
      return BigDecimal.valueOf(number.longValue(), 9).stripTrailingZeros().toPlainString();
    } else if (BYTE_COMPONENTS.contains(component)) {
      return bytes(number.longValue());
    } else if (component.equals("mode") || component.equals("tmpfsMode")) {
      return "0" + Long.toOctalString(number.longValue());
    }
    return number.toString();
  }

  /**
   * Abbreviates a digest for display, for example {@code digest 0a1b2c3d4e5f}. The result does not
   * reveal the content.
   */
  public static String digest(String digest) {
    return "digest " + digest.substring(0, Math.min(SHORT_DIGEST_LENGTH, digest.length()));
  }

  /** Formats a size in manifest syntax, for example {@code 30m}. */
  public static String bytes(long bytes) {
    String units = "bkmg";
    int unit = 0;
    long amount = bytes;
    while (amount != 0 && amount % 1024 == 0 && unit < units.length() - 1) {
      amount /= 1024;
      unit++;
    }
    return amount + (unit == 0 ? "" : String.valueOf(units.charAt(unit)));
  }

  /** Formats a duration in manifest syntax, for example {@code 1m30s}. */
  public static String duration(Duration duration) {
    if (duration.isZero()) {
      return "0s";
    }
    StringBuilder text = new StringBuilder(duration.isNegative() ? "-" : "");
    Duration magnitude = duration.abs();
    append(text, magnitude.toHours(), "h");
    append(text, magnitude.toMinutesPart(), "m");
    append(text, magnitude.toSecondsPart(), "s");
    append(text, magnitude.toMillisPart(), "ms");
    append(text, magnitude.toNanosPart() % 1_000_000, "ns");
    return text.toString();
  }

  private static void append(StringBuilder text, long amount, String unit) {
    if (amount != 0) {
      text.append(amount).append(unit);
    }
  }
}
