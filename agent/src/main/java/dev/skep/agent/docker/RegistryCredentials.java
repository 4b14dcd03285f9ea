package dev.skep.agent.docker;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Bytes;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.RegistryName;
import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;

/**
 * Encodes registry credentials for the Engine API's {@code X-Registry-Auth} header, as
 * base64url-encoded JSON.
 */
final class RegistryCredentials {
  /** The server address that the engine and the Docker CLI use for Docker Hub credentials. */
  private static final String DOCKER_HUB = "https://index.docker.io/v1/";

  private static final List<String> FIELDS =
      List.of("username", "password", "email", "auth", "identitytoken", "registrytoken");

  private RegistryCredentials() {}

  /**
   * Converts a client-supplied header into credentials for an image. The server address is always
   * set, because clients may omit it and the engine sends credentials only to a matching registry.
   *
   * @throws RuntimeFailure.Rejected if the header is invalid; the message does not include its
   *     content
   */
  static String fromClientHeader(Bytes header, ImageName image) throws RuntimeFailure.Rejected {
    try {
      String json =
          new String(Base64.getUrlDecoder().decode(header.toArray()), StandardCharsets.UTF_8);
      return header(mapping(JsonReader.read(json)), RegistryName.of(image));
    } catch (IllegalArgumentException e) {
      // Omit the cause, because its message may quote the credentials.
      throw new RuntimeFailure.Rejected("invalid registry credentials; provide them again");
    }
  }

  /**
   * Returns the credentials for an image from the Docker CLI's {@code config.json}, or an empty
   * string if there are none.
   *
   * @throws IllegalArgumentException if the entry is malformed; the message may quote it
   */
  static String fromDockerConfig(Tree config, ImageName image) {
    RegistryName registry = RegistryName.of(image);
    Tree auths = config.at("auths");
    // Registry keys are stored as the user typed them, so prefer the canonical key that the CLI
    // would write.
    return Stream.concat(Stream.of(serverAddress(registry)), auths.fields().keySet().stream())
        .filter(server -> RegistryName.of(server).equals(registry))
        .map(auths::at)
        .filter(Tree::isPresent)
        .findFirst()
        .map(credentials -> header(splitAuthField(mapping(credentials)), registry))
        .orElse("");
  }

  /**
   * Splits the file's {@code auth} field into a username and password, because the engine does not
   * read that field.
   */
  private static Mapping splitAuthField(Mapping credentials) {
    if (credentials.text("auth").isEmpty()) {
      return credentials;
    }
    String[] parts =
        new String(Base64.getDecoder().decode(credentials.text("auth")), StandardCharsets.UTF_8)
            .split(":", 2);
    if (parts.length < 2) {
      throw new IllegalArgumentException("the auth field has no password");
    }
    return credentials
        .without("auth")
        .with("username", Tree.of(parts[0]))
        .with("password", Tree.of(parts[1]));
  }

  private static Mapping mapping(Tree credentials) {
    if (credentials instanceof Mapping fields) {
      return fields;
    }
    throw new IllegalArgumentException(
        "expected the credentials to be an object, but found " + credentials.kindName());
  }

  private static String header(Mapping credentials, RegistryName registry) {
    JsonObjectBuilder builder = new JsonObjectBuilder();
    FIELDS.forEach(field -> builder.putIfNotEmpty(field, Tree.of(credentials.text(field))));
    String json =
        JsonWriter.compact(builder.put("serveraddress", Tree.of(serverAddress(registry))).build());
    return Base64.getUrlEncoder().encodeToString(json.getBytes(StandardCharsets.UTF_8));
  }

  private static String serverAddress(RegistryName registry) {
    return registry.equals(RegistryName.DOCKER_HUB) ? DOCKER_HUB : registry.host();
  }
}
