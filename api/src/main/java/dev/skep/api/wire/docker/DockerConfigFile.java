package dev.skep.api.wire.docker;

import dev.skep.api.value.RegistryName;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Tree;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/** The Docker CLI's {@code config.json}, in which {@code docker login} stores credentials. */
public final class DockerConfigFile {
  /** Maximum number of bytes read from the file, enough for a thousand entries with long tokens. */
  private static final int MAX_BYTES = 4 * 1024 * 1024;

  private final Tree content;

  private DockerConfigFile(Tree content) {
    this.content = content;
  }

  /**
   * Returns the file's path, in {@code DOCKER_CONFIG} if set and otherwise in {@code ~/.docker}.
   */
  public static Path locate(Map<String, String> environment) {
    String configured = environment.getOrDefault("DOCKER_CONFIG", "");
    String home = environment.getOrDefault("HOME", System.getProperty("user.home"));
    return Path.of(configured.isBlank() ? home + "/.docker" : configured, "config.json");
  }

  /**
   * Reads a file. A missing file has no credentials.
   *
   * @throws IOException if the file is unreadable or malformed; the message does not quote it
   */
  public static DockerConfigFile read(Path file) throws IOException {
    if (!Files.isRegularFile(file)) {
      return new DockerConfigFile(Tree.of(Map.of()));
    }
    try (InputStream in = Files.newInputStream(file)) {
      return new DockerConfigFile(
          JsonReader.read(new String(in.readNBytes(MAX_BYTES), StandardCharsets.UTF_8)));
    } catch (IOException | IllegalArgumentException e) {
      // The cause is omitted, because its message may quote a password.
      throw new IOException("cannot read " + file + ": check that it is valid JSON");
    }
  }

  /**
   * Returns the credentials in the file itself, or empty if there are none. As in the Docker CLI,
   * the {@code auth} field takes precedence over a username and password.
   *
   * @throws IOException if the registry's entry is malformed; the message does not quote it
   */
  public Optional<RegistryAuth> credentials(RegistryName registry) throws IOException {
    try {
      return Optional.of(
              RegistryAuth.fromJson(content.at("auths").at(serverAddress(registry)), true))
          .filter(RegistryAuth::hasSecret);
    } catch (IllegalArgumentException e) {
      throw new IOException(
          "the stored credentials for "
              + registry.host()
              + " are malformed: run docker login again");
    }
  }

  /** Returns the registry's credential helper, such as {@code pass}, or empty if it has none. */
  public Optional<String> credentialHelper(RegistryName registry) {
    Tree specific = content.at("credHelpers").at(key("credHelpers", registry));
    return Optional.of((specific.isPresent() ? specific : content.at("credsStore")).text())
        .filter(helper -> !helper.isEmpty());
  }

  /** Returns the address under which the registry's credentials are stored. */
  public String serverAddress(RegistryName registry) {
    return key("auths", registry);
  }

  /** Keys are stored as the user typed them. The key that the CLI would write is preferred. */
  private String key(String section, RegistryName registry) {
    String canonical = registry.serverAddress();
    return content.at(section).at(canonical).isPresent()
        ? canonical
        : content.at(section).fields().keySet().stream()
            .filter(key -> !key.isEmpty() && RegistryName.of(key).equals(registry))
            .findFirst()
            .orElse(canonical);
  }
}
