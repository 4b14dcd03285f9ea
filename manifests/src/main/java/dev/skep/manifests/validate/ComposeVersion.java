package dev.skep.manifests.validate;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Scalar.Type;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.tree.Problems;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses the {@code version} of a Compose file, which determines the keys that are allowed. A
 * missing version or {@code "3"} means the latest version.
 */
public final class ComposeVersion {
  /** The minor number of the latest version, 3.13. */
  public static final int LATEST_MINOR = 13;

  /**
   * The pseudo-version used to validate files that follow the Compose Specification, which is
   * unversioned.
   */
  public static final int COMPOSE_SPEC = ValueSchema.COMPOSE_SPEC;

  private static final Pattern VERSION_PATTERN = Pattern.compile("3\\.([0-9]|1[0-3])");

  private ComposeVersion() {}

  /**
   * Returns the full version of a valid file, such as {@code 3.8}. Returns 3.13 if the version is
   * missing or {@code 3}.
   */
  public static String text(Mapping file) {
    String declared = file.text("version");
    return declared.isEmpty() || declared.equals("3") ? "3." + LATEST_MINOR : declared;
  }

  /** Returns whether a file has the same version as the first file, and reports an error if not. */
  public static boolean requireSame(Mapping first, Mapping file, Problems problems) {
    boolean same = text(file).equals(text(first));
    if (!same) {
      problems.error(
          file.positionOf("version"),
          ("this file has version %s, but the first file has version %s; all files of a stack"
                  + " must have the same version")
              .formatted(text(file), text(first)));
    }
    return same;
  }

  /**
   * Warns if a file that is read according to the Compose Specification declares a version other
   * than 3.x. The version has no effect in that mode, so it is never an error.
   */
  private static void warnIfIgnored(Mapping file, Problems problems) {
    if (!(file.at("version") instanceof Scalar) || !VERSION_PATTERN.matcher(text(file)).matches()) {
      problems.warning(
          file.positionOf("version"),
          "'version' is ignored because files are read according to the Compose Specification;"
              + " remove it, or use strict mode to read the file as the Docker CLI does");
    }
  }

  /**
   * Returns the minor version number to validate a file against, or empty if the version is
   * invalid.
   *
   * @param problems receives an error if the version is invalid
   */
  public static Optional<Integer> of(Mapping file, Dialect dialect, Problems problems) {
    if (!dialect.isVersioned()) {
      warnIfIgnored(file, problems);
      return Optional.of(COMPOSE_SPEC);
    }
    Optional<Tree> declared = file.get("version");
    if (declared.isEmpty()) {
      return Optional.of(LATEST_MINOR);
    }
    Tree version = declared.get();
    if (!(version instanceof Scalar scalar) || scalar.type() != Type.STRING) {
      problems.error(
          version.position(),
          "version must be a string: quote it, as in version: \"3.8\", or remove it");
      return Optional.empty();
    }
    String text = text(file);
    Matcher matcher = VERSION_PATTERN.matcher(text);
    if (!matcher.matches()) {
      problems.error(
          scalar.position(),
          "version '"
              + text
              + "' is not supported; stack files must use a version from 3.0 to 3.13");
      return Optional.empty();
    }
    return Optional.of(Integer.parseInt(matcher.group(1)));
  }
}
