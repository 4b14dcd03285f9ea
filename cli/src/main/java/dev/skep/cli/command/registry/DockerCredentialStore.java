package dev.skep.cli.command.registry;

import dev.skep.api.value.ImageName;
import dev.skep.api.value.RegistryName;
import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.RegistryView.Login;
import dev.skep.cli.command.base.CliException;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Reads the registry credentials that {@code docker login} stored on this machine, either in
 * Docker's configuration file or in a credential helper.
 */
public final class DockerCredentialStore {
  /** The key under which the Docker CLI stores the Docker Hub credentials. */
  private static final String DOCKER_HUB = "https://index.docker.io/v1/";

  /** The username that marks the secret as an identity token rather than a password. */
  private static final String TOKEN = "<token>";

  private final Path file;
  private final Tree config;

  /**
   * Reads Docker's configuration file, if it exists.
   *
   * @param environment the environment variables; {@code DOCKER_CONFIG} or {@code HOME} locates the
   *     file
   */
  public DockerCredentialStore(Map<String, String> environment) {
    String home = environment.getOrDefault("HOME", "/root");
    this.file =
        Path.of(environment.getOrDefault("DOCKER_CONFIG", home + "/.docker"), "config.json");
    try {
      this.config =
          Files.exists(file)
              ? JsonReader.read(Files.readString(file))
              : new JsonObjectBuilder().build();
    } catch (IOException | IllegalArgumentException e) {
      // Drop the cause, because it may quote a password from the file.
      throw CliException.failed("cannot read " + file + ": check that it is valid JSON");
    }
  }

  /**
   * Returns the credentials for the registries of the given images.
   *
   * @param err receives a warning if no credentials are found, which is probably unintended
   */
  public List<Login> forImages(Stream<String> images, PrintStream err) {
    List<RegistryName> registries =
        images.map(image -> RegistryName.of(ImageName.of(image))).distinct().toList();
    List<Login> found = registries.stream().flatMap(registry -> find(registry).stream()).toList();
    if (found.isEmpty() && !registries.isEmpty()) {
      err.println(
          "warning: --with-registry-auth: "
              + file
              + " has no credentials for "
              + registries.stream().map(RegistryName::host).collect(Collectors.joining(", ")));
      err.flush();
    }
    return found;
  }

  /** Returns the credentials for a registry. */
  public Optional<Login> find(RegistryName registry) {
    String server = registry.equals(RegistryName.DOCKER_HUB) ? DOCKER_HUB : registry.host();
    Optional<Map.Entry<String, Tree>> stored = entry("auths", registry);
    String helper =
        entry("credHelpers", registry)
            .map(entry -> entry.getValue().text())
            .orElse(config.at("credsStore").text());
    return helper.isEmpty()
        ? stored.flatMap(entry -> decodeEntry(server, entry.getValue()))
        : queryHelper(helper, stored.map(Map.Entry::getKey).orElse(server));
  }

  /**
   * Finds the entry for a registry. Keys are normalized first, because they are stored as the user
   * typed them.
   */
  private Optional<Map.Entry<String, Tree>> entry(String section, RegistryName registry) {
    return config.at(section).fields().entrySet().stream()
        .filter(entry -> RegistryName.of(entry.getKey()).equals(registry))
        .findFirst();
  }

  private static Optional<Login> decodeEntry(String server, Tree entry) {
    String token = entry.at("identitytoken").text();
    if (!token.isEmpty()) {
      return Optional.of(encodeLogin(server, TOKEN, token));
    }
    String userAndPassword =
        new String(Base64.getMimeDecoder().decode(entry.at("auth").text()), StandardCharsets.UTF_8);
    int colon = userAndPassword.indexOf(':');
    return colon < 0
        ? Optional.empty()
        : Optional.of(
            encodeLogin(
                server, userAndPassword.substring(0, colon), userAndPassword.substring(colon + 1)));
  }

  /**
   * Queries a Docker credential helper, which reads the server from standard input and prints JSON.
   */
  private static Optional<Login> queryHelper(String helper, String server) {
    String name = "docker-credential-" + helper;
    try {
      Process process =
          new ProcessBuilder(name, "get").redirectError(ProcessBuilder.Redirect.DISCARD).start();
      try (var in = process.getOutputStream()) {
        in.write(server.getBytes(StandardCharsets.UTF_8));
      }
      String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      if (process.waitFor() != 0) {
        // The helper also fails if it has no credentials for the server, which is not an error.
        return Optional.empty();
      }
      Tree found = JsonReader.read(output);
      return Optional.of(
          encodeLogin(server, found.at("Username").text(), found.at("Secret").text()));
    } catch (IOException | IllegalArgumentException e) {
      throw CliException.failed(
          name
              + " did not return credentials for "
              + server
              + ": try running '"
              + name
              + " get' manually");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw CliException.failed("interrupted while waiting for " + name);
    }
  }

  /**
   * Encodes registry credentials in the format that the API expects.
   *
   * @param user the username, or {@code <token>} if the secret is an identity token
   */
  static Login encodeLogin(String server, String user, String secret) {
    JsonObjectBuilder fields = new JsonObjectBuilder();
    if (user.equals(TOKEN)) {
      fields.put("identitytoken", Tree.of(secret));
    } else {
      fields.put("username", Tree.of(user)).put("password", Tree.of(secret));
    }
    Mapping json = fields.put("serveraddress", Tree.of(server)).build();
    return new Login(
        server,
        Base64.getUrlEncoder()
            .encodeToString(JsonWriter.compact(json).getBytes(StandardCharsets.UTF_8)));
  }
}
