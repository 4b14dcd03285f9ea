package dev.skep.cli.command.registry;

import dev.skep.api.value.ImageName;
import dev.skep.api.value.RegistryName;
import dev.skep.api.wire.docker.DockerConfigFile;
import dev.skep.api.wire.docker.RegistryAuth;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.RegistryView.Login;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.platform.Executables;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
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
  private final Map<String, String> environment;
  private final Path file;
  private final DockerConfigFile config;

  /**
   * Reads Docker's configuration file, if it exists.
   *
   * @param environment the environment variables; {@code DOCKER_CONFIG} or {@code HOME} locates the
   *     file
   */
  public DockerCredentialStore(Map<String, String> environment) {
    this.environment = environment;
    this.file = DockerConfigFile.locate(environment);
    try {
      this.config = DockerConfigFile.read(file);
    } catch (IOException e) {
      throw CliException.failed(String.valueOf(e.getMessage()));
    }
  }

  /**
   * Returns the credentials for the registries of the given images.
   *
   * @param err receives a warning if no credentials are found, which is probably unintended
   */
  public List<Login> forImages(Stream<String> images, PrintStream err) {
    List<RegistryName> registries =
        images.map(image -> ImageName.of(image).registry()).distinct().toList();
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
    return config
        .credentialHelper(registry)
        .map(helper -> queryHelper(helper, config.serverAddress(registry)))
        .orElseGet(() -> storedCredentials(registry))
        .map(auth -> new Login(registry.host(), auth.toHeader(registry)));
  }

  private Optional<RegistryAuth> storedCredentials(RegistryName registry) {
    try {
      return config.credentials(registry);
    } catch (IOException e) {
      throw CliException.failed(file + ": " + e.getMessage());
    }
  }

  /**
   * Queries a Docker credential helper, which reads the server from standard input and prints JSON.
   */
  private Optional<RegistryAuth> queryHelper(String helper, String server) {
    String name = "docker-credential-" + helper;
    try {
      Process process =
          new ProcessBuilder(Executables.find(name, environment), "get")
              .redirectError(ProcessBuilder.Redirect.DISCARD)
              .start();
      try (var in = process.getOutputStream()) {
        in.write(server.getBytes(StandardCharsets.UTF_8));
      }
      String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      if (process.waitFor() != 0) {
        // The helper also fails if it has no credentials for the server, which is not an error.
        return Optional.empty();
      }
      Tree found = JsonReader.read(output);
      return Optional.of(RegistryAuth.of(found.at("Username").text(), found.at("Secret").text()));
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
}
