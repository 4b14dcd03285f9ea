package dev.skep.api.model;

import dev.skep.api.Id;
import dev.skep.api.value.Immutable;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The data that a primary had at a failover, for as long as it has the volume's name. Afterward,
 * only its new name identifies it, so it does not depend on the cluster state.
 *
 * @param node the ID of the former primary
 * @param hostname its hostname
 * @param generation the {@link Volume#generation} in which it was bound
 * @param capturedAt the time of the promoted round. Only the diverged copy has the later writes.
 * @param failedOverAt the time at which the volume was bound to the standby, or that of a newer
 *     copy if the primary had gone back in time
 */
public record DivergedCopy(
    Id node, String hostname, long generation, Instant capturedAt, Instant failedOverAt) {
  private static final String INFIX = "-diverged-";
  private static final Pattern NAME = Pattern.compile("(.+)" + INFIX + "(\\d{8}T\\d{6}Z)");
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

  /** A volume's name is a file name. */
  private static final int MAX_NAME_LENGTH = 255;

  public DivergedCopy {
    hostname = Immutable.string(hostname);
  }

  /** Returns the name that the copy receives, such as {@code data-diverged-20260102T030405Z}. */
  public String nameFor(String volume) {
    return nameAt(volume, failedOverAt);
  }

  /** Returns the name for data that a volume gave up at a time. */
  public static String nameAt(String volume, Instant time) {
    String suffix = INFIX + TIME.format(time);
    return volume.substring(0, Math.min(volume.length(), MAX_NAME_LENGTH - suffix.length()))
        + suffix;
  }

  /** Returns the volume that failed over, if the name is that of a diverged copy. */
  public static Optional<String> volumeOf(String name) {
    Matcher matcher = NAME.matcher(name);
    return matcher.matches() ? Optional.of(matcher.group(1)) : Optional.empty();
  }

  /** Returns the time in the name of a diverged copy, or empty if the name has no valid one. */
  public static Optional<Instant> timeOf(String name) {
    Matcher matcher = NAME.matcher(name);
    try {
      return matcher.matches()
          ? Optional.of(TIME.parse(matcher.group(2), Instant::from))
          : Optional.empty();
    } catch (DateTimeParseException _) {
      // A user can create a volume with any name.
      return Optional.empty();
    }
  }

  /**
   * Returns a name without the suffixes of diverged copies. It can have several, because a service
   * can go back to a diverged copy, which then fails over.
   */
  public static String originOf(String name) {
    return volumeOf(name).map(DivergedCopy::originOf).orElse(name);
  }
}
