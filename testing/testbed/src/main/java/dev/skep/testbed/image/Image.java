package dev.skep.testbed.image;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The definition of a small BusyBox-based image that includes this package's scripts.
 *
 * @param name the repository and tag, such as "skep/web:1"
 * @param command the default command
 * @param environment the environment variables
 * @param ports the TCP ports that the image exposes
 * @param labels the image labels
 * @param architecture the architecture in Go notation, such as "amd64"; the image runs only if this
 *     matches the machine
 */
public record Image(
    String name,
    List<String> command,
    Map<String, String> environment,
    List<Integer> ports,
    Map<String, String> labels,
    String architecture) {
  private static final String LOCAL_ARCHITECTURE = architecture(System.getProperty("os.arch"));

  public Image {
    if (!name.matches("[a-z0-9][a-z0-9._/-]*:[A-Za-z0-9_][A-Za-z0-9_.-]*")) {
      throw new IllegalArgumentException(
          "invalid image name \"%s\": expected REPOSITORY:TAG".formatted(name));
    }
    command = List.copyOf(command);
    environment = Map.copyOf(environment);
    ports = List.copyOf(ports);
    labels = Map.copyOf(labels);
  }

  /** Returns an image with the given command and no other settings. */
  public static Image of(String name, String... command) {
    return new Image(name, List.of(command), Map.of(), List.of(), Map.of(), LOCAL_ARCHITECTURE);
  }

  public Image env(String variable, String value) {
    return new Image(
        name, command, with(environment, variable, value), ports, labels, architecture);
  }

  public Image port(int port) {
    List<Integer> copy = new ArrayList<>(ports);
    copy.add(port);
    return new Image(name, command, environment, copy, labels, architecture);
  }

  public Image label(String label, String value) {
    return new Image(name, command, environment, ports, with(labels, label, value), architecture);
  }

  /** Returns a copy that declares a different architecture. */
  public Image withArchitecture(String newArchitecture) {
    return new Image(name, command, environment, ports, labels, newArchitecture);
  }

  /** Returns the name without its tag, such as "skep/web". */
  public String repository() {
    return name.substring(0, name.lastIndexOf(':'));
  }

  /** Returns the tag, such as "1". */
  public String tag() {
    return name.substring(name.lastIndexOf(':') + 1);
  }

  /** Converts a Java architecture name to its Go equivalent. */
  static String architecture(String javaName) {
    return switch (javaName) {
      case "amd64", "x86_64" -> "amd64";
      case "aarch64" -> "arm64";
      default -> javaName;
    };
  }

  private static Map<String, String> with(Map<String, String> map, String key, String value) {
    Map<String, String> copy = new TreeMap<>(map);
    copy.put(key, value);
    return copy;
  }
}
