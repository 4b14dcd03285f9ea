package dev.skep.manifests.kinds;

import dev.skep.manifests.input.Environment;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Selects the files of a project as {@code docker compose} does without {@code -f}. */
public final class ComposeFiles {
  /** The default names, in Docker Compose's order of precedence. */
  private static final List<String> NAMES =
      List.of("compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml");

  private static final List<String> OVERRIDE_NAMES =
      List.of(
          "compose.override.yml",
          "compose.override.yaml",
          "docker-compose.override.yml",
          "docker-compose.override.yaml");

  private ComposeFiles() {}

  /**
   * Returns the paths in {@code COMPOSE_FILE}, or an empty list if it is not set.
   *
   * @param separator the separator to use unless {@code COMPOSE_PATH_SEPARATOR} is set
   */
  public static List<String> listed(Environment variables, String separator) {
    String chosen =
        variables.lookup("COMPOSE_PATH_SEPARATOR").filter(it -> !it.isEmpty()).orElse(separator);
    return variables.lookup("COMPOSE_FILE").stream()
        .flatMap(list -> Stream.of(list.split(Pattern.quote(chosen))))
        .filter(path -> !path.isEmpty())
        .toList();
  }

  /**
   * Returns a directory's default file followed by its override file, if any. The list is empty if
   * there is no default file.
   *
   * @param exists whether the directory has a file with a given name
   */
  public static List<String> defaults(Predicate<String> exists) {
    return NAMES.stream()
        .filter(exists)
        .limit(1)
        .flatMap(
            name -> Stream.concat(Stream.of(name), OVERRIDE_NAMES.stream().filter(exists).limit(1)))
        .toList();
  }
}
