package dev.skep.agent.docker;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The flags and the {@code daemon.json} of a running {@code dockerd}, for the settings that its API
 * does not report. None of these settings changes with a reload.
 *
 * @param process the process's directory in proc(5), or empty if it was not found
 * @param error why the settings are incomplete, or an empty string
 */
record EngineConfig(Optional<Path> process, List<String> arguments, JsonNode file, String error) {
  private static final String DEFAULT_FILE = "/etc/docker/daemon.json";

  /** A file in the data root that the engine keeps open, and that only its user can open. */
  private static final String DATABASE = "volumes/metadata.db";

  /**
   * Reads the settings of the engine that uses a data root. The peer of the engine's socket does
   * not identify the process, because systemd usually opens that socket.
   */
  static EngineConfig read(Path procRoot, Path dataRoot) {
    Optional<Path> process =
        list(procRoot).stream().filter(it -> isEngine(it, dataRoot.resolve(DATABASE))).findFirst();
    List<String> arguments = List.of();
    String name = DEFAULT_FILE;
    JsonNode file = MissingNode.getInstance();
    String error = process.isEmpty() ? "no dockerd process on this host uses " + dataRoot : "";
    try {
      if (process.isPresent()) {
        arguments = List.of(text(process.get().resolve("cmdline")).split("\0"));
        name = flagValues(arguments, "--config-file").stream().reduce(name, (_, last) -> last);
        Path path = process.get().resolve((name.startsWith("/") ? "root" : "cwd/") + name);
        file = EngineModel.MAPPER.readTree(Files.readAllBytes(path));
      }
    } catch (NoSuchFileException _) {
      // The file is optional.
    } catch (JsonProcessingException _) {
      // The parser's message can quote a credential.
      error = name + " is not valid JSON";
    } catch (IOException _) {
      error = name + " is not readable";
    }
    return new EngineConfig(process, arguments, file, error);
  }

  private static boolean isEngine(Path process, Path database) {
    try {
      return text(process.resolve("comm")).startsWith("dockerd")
          && list(process.resolve("fd")).stream().anyMatch(open -> refersTo(open, database));
    } catch (IOException _) {
      // The entry is not a process, or the process has exited.
      return false;
    }
  }

  /** The name is compared first, because another open file can be on a server that hangs. */
  private static boolean refersTo(Path descriptor, Path database) {
    try {
      return Files.readSymbolicLink(descriptor).endsWith(database.getFileName())
          && Files.isSameFile(descriptor, database);
    } catch (IOException _) {
      // The file has been closed.
      return false;
    }
  }

  private static String text(Path file) throws IOException {
    return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
  }

  /** Returns the entries of a directory, or none if it is missing or unreadable. */
  static List<Path> list(Path directory) {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.toList();
    } catch (IOException | UncheckedIOException _) {
      return List.of();
    }
  }

  /** Returns whether the process is known to have exited, so that the settings may be outdated. */
  boolean hasExited() {
    return process.filter(it -> !Files.exists(it.resolve("root"))).isPresent();
  }

  /** Returns the root directory of the engine's mount namespace. */
  Path root() {
    return process.map(it -> it.resolve("root")).orElse(Path.of("/"));
  }

  /** Returns the value of a setting whose flag has the name of its key, or an empty string. */
  String value(String key) {
    return values(key, "--" + key).stream().reduce("", (_, last) -> last);
  }

  /**
   * Returns the values of a setting. An object has values of the form {@code key=value}, as its
   * flag does. The engine does not start with a setting that is in both places.
   */
  List<String> values(String key, String... flags) {
    return Stream.concat(
            flatten("", file.path(key)),
            Stream.of(flags).flatMap(flag -> flagValues(arguments, flag).stream()))
        .toList();
  }

  private static Stream<String> flatten(String prefix, JsonNode node) {
    if (node.isObject()) {
      return node.properties().stream()
          .flatMap(field -> flatten(prefix + field.getKey() + "=", field.getValue()));
    } else if (node.isArray()) {
      return node.valueStream().flatMap(item -> flatten(prefix, item));
    }
    return node.isMissingNode() || node.isNull() ? Stream.of() : Stream.of(prefix + node.asText());
  }

  /** The engine has no positional arguments, so a word without a dash is the value of a flag. */
  private static List<String> flagValues(List<String> arguments, String flag) {
    List<String> values = new ArrayList<>();
    String previous = "";
    for (String argument : arguments) {
      if (argument.startsWith(flag + "=")) {
        values.add(argument.substring(flag.length() + 1));
      } else if (previous.equals(flag) && !argument.startsWith("-")) {
        values.add(argument);
      }
      previous = argument;
    }
    return values;
  }
}
