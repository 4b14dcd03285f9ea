package dev.skep.agent.docker;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Bytes;
import dev.skep.api.tree.JsonReader;
import dev.skep.api.tree.JsonWriter;
import dev.skep.api.tree.Mapping;
import dev.skep.api.tree.RecordBuilder;
import dev.skep.api.tree.Tree;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.RegistryName;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;

/** Logins as the engine's API has them in a header: JSON in base64 for URLs. */
final class RegistryCredentials {
  /** How engines and the docker CLI call Docker Hub in a login. */
  private static final String DOCKER_HUB = "https://index.docker.io/v1/";

  private static final List<String> FIELDS =
      List.of("username", "password", "email", "auth", "identitytoken", "registrytoken");

  private RegistryCredentials() {}

  /**
   * A client's header as the login for an image. Engines send none to another registry than the one
   * that it names, and clients need not name any.
   *
   * @throws RuntimeFailure.Refused if it is none; the message does not repeat it
   */
  static String given(Bytes header, ImageName image) throws RuntimeFailure.Refused {
    try {
      String json =
          new String(Base64.getUrlDecoder().decode(header.toArray()), StandardCharsets.UTF_8);
      return header(mapping(JsonReader.read(json)), RegistryName.of(image));
    } catch (IllegalArgumentException e) {
      // Without the cause, whose message may quote.
      throw new RuntimeFailure.Refused("the login for its registry cannot be read; give it again");
    }
  }

  /**
   * The login for an image in the docker CLI's {@code config.json}; empty if it has none.
   *
   * @throws IllegalArgumentException if the login is broken; the message may quote it
   */
  static String kept(Tree config, ImageName image) {
    RegistryName registry = RegistryName.of(image);
    Tree logins = config.at("auths");
    // The keys are as users wrote them; the one that the CLI itself would write comes first.
    return Stream.concat(Stream.of(address(registry)), logins.fields().keySet().stream())
        .filter(server -> RegistryName.of(server).equals(registry))
        .map(logins::at)
        .filter(Tree::isPresent)
        .findFirst()
        .map(login -> header(unpacked(mapping(login)), registry))
        .orElse("");
  }

  /** The file has the name and the password in one field, which engines do not read. */
  private static Mapping unpacked(Mapping login) {
    if (login.text("auth").isEmpty()) {
      return login;
    }
    String[] both =
        new String(Base64.getDecoder().decode(login.text("auth")), StandardCharsets.UTF_8)
            .split(":", 2);
    if (both.length < 2) {
      throw new IllegalArgumentException("auth has no password");
    }
    return login
        .without("auth")
        .with("username", Tree.of(both[0]))
        .with("password", Tree.of(both[1]));
  }

  private static Mapping mapping(Tree login) {
    if (login instanceof Mapping fields) {
      return fields;
    }
    throw new IllegalArgumentException("the login is " + login.kindName());
  }

  private static String header(Mapping login, RegistryName registry) {
    RecordBuilder sent = new RecordBuilder();
    FIELDS.forEach(field -> sent.say(field, Tree.of(login.text(field))));
    String json = JsonWriter.compact(sent.put("serveraddress", Tree.of(address(registry))).build());
    return Base64.getUrlEncoder().encodeToString(json.getBytes(StandardCharsets.UTF_8));
  }

  private static String address(RegistryName registry) {
    return registry.equals(RegistryName.DOCKER_HUB) ? DOCKER_HUB : registry.host();
  }
}
