package dev.skep.api.wire.docker;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.value.RegistryName;
import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import java.util.Base64;

/**
 * Credentials for a registry, as in the Engine API's {@code X-Registry-Auth} header and the Docker
 * CLI's {@code config.json}. Unused fields are empty.
 *
 * @param identityToken a refresh token, which the engine exchanges for an access token
 * @param registryToken a bearer token, which the engine sends to the registry unchanged
 */
public record RegistryAuth(
    String username, String password, String identityToken, String registryToken) {
  /**
   * Returns the credentials for a username and secret. As in Docker's credential helpers, the
   * username {@code <token>} marks the secret as an identity token.
   */
  public static RegistryAuth of(String username, String secret) {
    return username.equals("<token>")
        ? new RegistryAuth("", "", secret, "")
        : new RegistryAuth(username, secret, "", "");
  }

  /**
   * Parses a header value, which is JSON in URL-safe base64.
   *
   * @throws IllegalArgumentException if the value is malformed; the message does not include it
   */
  public static RegistryAuth fromHeader(String header) {
    try {
      byte[] json = Base64.getUrlDecoder().decode(header);
      if (JsonReader.read(new String(json, UTF_8)) instanceof Mapping fields) {
        return fromJson(fields, fields.at("password").text().isEmpty());
      }
    } catch (IllegalArgumentException ignored) {
      // The exception is replaced, because its message may quote the credentials.
    }
    throw new IllegalArgumentException("the registry credentials are malformed");
  }

  /**
   * Reads a JSON object. The engine ignores the {@code auth} field, so that field is split.
   *
   * @param preferAuth whether {@code auth} takes precedence over the username and password
   * @throws IllegalArgumentException if {@code auth} is malformed
   */
  static RegistryAuth fromJson(Tree fields, boolean preferAuth) {
    String[] auth =
        new String(Base64.getMimeDecoder().decode(fields.at("auth").text()), UTF_8).split(":", 2);
    boolean useAuth = preferAuth && !fields.at("auth").text().isEmpty();
    if (useAuth && auth.length != 2) {
      throw new IllegalArgumentException("the auth field has no password");
    }
    return new RegistryAuth(
        useAuth ? auth[0] : fields.at("username").text(),
        useAuth ? auth[1] : fields.at("password").text(),
        fields.at("identitytoken").text(),
        fields.at("registrytoken").text());
  }

  /** Returns whether there is a password or token. Anonymous clients send neither. */
  public boolean hasSecret() {
    return !password.isEmpty() || !identityToken.isEmpty() || !registryToken.isEmpty();
  }

  /**
   * Returns the header value for a registry. It always includes the server address, because the
   * engine sends credentials only to a matching registry.
   */
  public String toHeader(RegistryName registry) {
    Mapping json =
        new JsonObjectBuilder()
            .putIfNotEmpty("username", Tree.of(username))
            .putIfNotEmpty("password", Tree.of(password))
            .putIfNotEmpty("identitytoken", Tree.of(identityToken))
            .putIfNotEmpty("registrytoken", Tree.of(registryToken))
            .put("serveraddress", Tree.of(registry.serverAddress()))
            .build();
    return Base64.getUrlEncoder().encodeToString(JsonWriter.compact(json).getBytes(UTF_8));
  }

  /** Returns a description without the secrets. */
  @Override
  public String toString() {
    return "RegistryAuth[username=" + username + "]";
  }
}
