package dev.skep.cli.command.help;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.stream.Collectors;

/** Reads the examples and completion scripts that are packaged with the CLI. */
final class HelpResources {
  private HelpResources() {}

  /**
   * Returns the examples for a command, or an empty string if it has none.
   *
   * @param command the full command name, for example {@code skep service create}
   */
  static String examples(String command) {
    String heading = "[" + command + "]";
    return read("examples.txt")
        .lines()
        .dropWhile(line -> !line.equals(heading))
        .skip(1)
        .takeWhile(line -> !line.startsWith("["))
        .collect(Collectors.joining("\n"))
        .strip();
  }

  /** Returns the content of a resource in this package. */
  static String read(String name) {
    // Class.getResourceAsStream would first search every module of the JDK.
    String path = HelpResources.class.getPackageName().replace('.', '/') + "/" + name;
    try (InputStream in = HelpResources.class.getModule().getResourceAsStream(path)) {
      return new String(Objects.requireNonNull(in, path).readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
