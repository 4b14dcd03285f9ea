package dev.skep.manifests.values;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A mount in short syntax: {@code [source:]target[:options]}.
 *
 * <p>As everywhere in Docker, a single letter before a colon is a Windows drive, so {@code v:/data}
 * is one path. A volume name therefore needs at least two characters.
 *
 * @param bind whether the source is a path on the host
 * @param source the host path or volume name, or an empty string for an anonymous volume
 * @param target the mount path in the container
 * @param readOnly whether the mount is read-only
 * @param noCopy whether to skip copying the image's content into a new volume
 * @param propagation the bind propagation mode, or null if unspecified
 */
public record VolumeSpec(
    boolean bind,
    String source,
    String target,
    boolean readOnly,
    boolean noCopy,
    @Nullable String propagation) {
  /**
   * The bind propagation modes, which control how nested mounts are shared between the host and the
   * container.
   */
  public static final Set<String> PROPAGATIONS =
      Set.of("private", "rprivate", "shared", "rshared", "slave", "rslave");

  /**
   * Parses a mount in short syntax. Unknown options are ignored, as in Docker.
   *
   * @throws InvalidValueException if a part is empty or there are too many parts
   */
  public static VolumeSpec parse(String text) throws InvalidValueException {
    if (text.isEmpty()) {
      throw new InvalidValueException(
          "the volume entry is empty; use a value such as data:/var/lib/data or ./conf:/etc/conf");
    }
    if (text.length() <= 2) {
      return new VolumeSpec(false, "", text, false, false, null);
    }
    List<String> parts = split(text);
    return switch (parts.size()) {
      case 1 -> of("", parts.get(0), "");
      case 2 -> of(parts.get(0), parts.get(1), "");
      case 3 -> of(parts.get(0), parts.get(1), parts.get(2));
      default ->
          throw new InvalidValueException(
              "'" + text + "' has too many colons; use the format source:target:options");
    };
  }

  private static List<String> split(String text) throws InvalidValueException {
    List<String> parts = new ArrayList<>();
    int start = 0;
    for (int i = 0; i <= text.length(); i++) {
      boolean colon = i < text.length() && text.charAt(i) == ':';
      boolean drive = colon && i == start + 1 && Character.isLetter(text.charAt(start));
      if (i < text.length() && (!colon || drive)) {
        continue;
      }
      if (i == start) {
        throw new InvalidValueException("'" + text + "' has an empty section between colons");
      }
      parts.add(text.substring(start, i));
      start = i + 1;
    }
    return parts;
  }

  private static VolumeSpec of(String source, String target, String options) {
    boolean readOnly = false;
    boolean noCopy = false;
    String propagation = null;
    for (String option : options.split(",")) {
      switch (option) {
        case "ro" -> readOnly = true;
        case "rw" -> readOnly = false;
        case "nocopy" -> noCopy = true;
        default -> propagation = PROPAGATIONS.contains(option) ? option : propagation;
      }
    }
    return new VolumeSpec(isPath(source), source, target, readOnly, noCopy, propagation);
  }

  private static boolean isPath(String source) {
    return source.startsWith(".")
        || source.startsWith("/")
        || source.startsWith("~")
        || source.startsWith("\\\\")
        || source.length() > 1 && source.charAt(1) == ':' && Character.isLetter(source.charAt(0));
  }
}
