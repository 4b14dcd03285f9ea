package dev.skep.manifests.kinds;

import dev.skep.manifests.interpolate.DotEnvFiles;
import dev.skep.manifests.values.InvalidValueException;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/**
 * Selects the manifests in a directory: all files that end in {@code .yml} or {@code .yaml}, except
 * hidden ones and those that the directory's {@value #IGNORE_FILE} file lists.
 *
 * <p>Each line of that file is a glob pattern. A pattern with a slash before its end matches a path
 * relative to the directory, and any other pattern matches a name at any depth.
 */
public record ManifestFilter(List<Predicate<Path>> ignored) {
  /** The name of the file that lists the files and subdirectories to skip. */
  public static final String IGNORE_FILE = ".skepignore";

  /** Maximum depth of subdirectories, well above that of any real manifest directory. */
  public static final int MAX_DEPTH = 32;

  private static final int MAX_PATTERNS = 500;

  /** Maximum number of wildcards in a pattern. The time to match grows exponentially with it. */
  private static final int MAX_WILDCARDS = 4;

  private static final Pattern WILDCARD = Pattern.compile("\\*+|\\{");

  /**
   * Parses an ignore file.
   *
   * @param name the file's name for error messages
   * @param text the file's content, or an empty string if there is no such file
   * @throws InvalidValueException if a pattern is invalid; the message starts with its location
   */
  public static ManifestFilter parse(String name, String text) throws InvalidValueException {
    List<String> lines = text.lines().toList();
    List<Predicate<Path>> patterns = new ArrayList<>();
    for (int i = 0; i < lines.size(); i++) {
      String line = lines.get(i).strip();
      if (!line.isEmpty() && !line.startsWith("#")) {
        patterns.add(parseLine(line, name + ":" + (i + 1)));
      }
    }
    if (patterns.size() > MAX_PATTERNS) {
      throw new InvalidValueException(
          name + ": more than " + MAX_PATTERNS + " patterns; remove some");
    }
    return new ManifestFilter(patterns);
  }

  private static Predicate<Path> parseLine(String line, String location)
      throws InvalidValueException {
    if (line.startsWith("!")) {
      throw new InvalidValueException(
          location + ": negated patterns are not supported; remove the line");
    }
    if (WILDCARD.matcher(line).results().count() > MAX_WILDCARDS) {
      throw new InvalidValueException(
          location + ": a pattern can have at most " + MAX_WILDCARDS + " wildcards; simplify it");
    }
    String pattern = line.replaceFirst("/$", "");
    try {
      PathMatcher glob =
          FileSystems.getDefault().getPathMatcher("glob:" + pattern.replaceFirst("^\\.?/", ""));
      return pattern.contains("/") ? glob::matches : path -> glob.matches(path.getFileName());
    } catch (PatternSyntaxException e) {
      throw new InvalidValueException(
          location + ": invalid pattern '" + line + "': " + e.getDescription());
    }
  }

  /** Returns whether a file is a manifest, given its path relative to the directory. */
  public boolean accepts(Path relative) {
    return hasYamlExtension(relative.toString()) && includes(relative);
  }

  /** Returns whether a path ends in {@code .yml} or {@code .yaml}, in any case. */
  public static boolean hasYamlExtension(String path) {
    String name = path.toLowerCase(Locale.ROOT);
    return name.endsWith(".yml") || name.endsWith(".yaml");
  }

  /** Returns whether a file or directory is neither hidden nor ignored, given its relative path. */
  public boolean includes(Path relative) {
    return noPrefixMatches(
        relative, prefix -> prefix.getFileName().toString().startsWith(".") || isListed(prefix));
  }

  /** Returns whether a relative path is a {@code .env} file that can select a project's files. */
  public boolean acceptsDotEnv(Path relative) {
    return relative.endsWith(DotEnvFiles.NAME)
        && !isListed(relative)
        && (relative.getNameCount() == 1 || includes(relative.resolveSibling("")));
  }

  /** Returns whether the ignore file lists a relative path or one of its directories. */
  public boolean ignores(Path relative) {
    return !noPrefixMatches(relative.normalize(), this::isListed);
  }

  private boolean isListed(Path relative) {
    return ignored.stream().anyMatch(pattern -> pattern.test(relative));
  }

  private static boolean noPrefixMatches(Path relative, Predicate<Path> test) {
    for (int length = 1; length <= relative.getNameCount(); length++) {
      if (test.test(relative.subpath(0, length))) {
        return false;
      }
    }
    return true;
  }
}
