package dev.skep.server.leader.identity;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Tree;
import dev.skep.server.leader.webhook.TlsReceiver;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.jose4j.jwk.EcJwkGenerator;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.jwk.PublicJsonWebKey;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.jwt.JwtClaims;
import org.jose4j.keys.EllipticCurves;
import org.jose4j.lang.JoseException;

/** An identity provider that signs whatever a test asks for, including what no real one would. */
public final class FakeProvider implements AutoCloseable {
  /** A part of each code and token that the provider issues, apart from ID tokens. */
  public static final String CANARY = "provider-canary";

  private final TlsReceiver server;
  private final AtomicInteger keyRequests = new AtomicInteger();
  private volatile PublicJsonWebKey key = newKey();
  private volatile Map<String, String> tokenResponse = Map.of();
  private volatile Map<String, String> discovery = Map.of();
  private volatile String lastLogin = "";

  /** Starts a provider on an IPv4 address of this machine. */
  public FakeProvider(String address) {
    server = TlsReceiver.at(address, this::serve);
  }

  /** Returns a new signing key. */
  public static PublicJsonWebKey newKey() {
    try {
      PublicJsonWebKey generated = EcJwkGenerator.generateJwk(EllipticCurves.P256);
      generated.setKeyId(UUID.randomUUID().toString());
      return generated;
    } catch (JoseException e) {
      throw new IllegalStateException(e);
    }
  }

  public String issuer() {
    return server.address();
  }

  public PublicJsonWebKey key() {
    return key;
  }

  public void rotateKey() {
    key = newKey();
  }

  public int keyRequests() {
    return keyRequests.get();
  }

  /** Returns the {@code Authorization} header of the last request for tokens. */
  public String lastLogin() {
    return lastLogin;
  }

  /** Replaces values of the discovery document. */
  public void overrideDiscovery(Map<String, String> values) {
    discovery = values;
  }

  /** Makes the token endpoint respond with an ID token. */
  public void issue(String idToken) {
    tokenResponse = Map.of("id_token", idToken, "refresh_token", CANARY, "access_token", CANARY);
  }

  /** Makes the token endpoint respond with an error whose description quotes a token. */
  public void fail(String error) {
    tokenResponse = Map.of("error", error, "error_description", CANARY);
  }

  /** Returns an unsigned token with valid claims, which the given ones replace or extend. */
  public JsonWebSignature draft(String audience, Map<String, ?> overrides) {
    JwtClaims claims = new JwtClaims();
    claims.setIssuer(issuer());
    claims.setAudience(audience);
    claims.setSubject("42");
    claims.setGeneratedJwtId();
    claims.setExpirationTimeMinutesInTheFuture(5);
    overrides.forEach(claims::setClaim);
    JsonWebSignature token = new JsonWebSignature();
    token.setPayload(claims.toJson());
    token.setAlgorithmHeaderValue("ES256");
    token.setKeyIdHeaderValue(key.getKeyId());
    token.setKey(key.getPrivateKey());
    return token;
  }

  /** Returns a {@linkplain #draft token} with the provider's signature. */
  public String sign(String audience, Map<String, ?> overrides) {
    return serialize(draft(audience, overrides));
  }

  /** Signs a draft. */
  public static String serialize(JsonWebSignature token) {
    try {
      return token.getCompactSerialization();
    } catch (JoseException e) {
      throw new IllegalStateException(e);
    }
  }

  private void serve(HttpExchange exchange) throws IOException {
    Map<String, String> fields = new HashMap<>();
    String path = exchange.getRequestURI().getPath();
    if (path.equals("/token")) {
      lastLogin = String.valueOf(exchange.getRequestHeaders().getFirst("Authorization"));
      fields.putAll(tokenResponse);
    } else if (path.equals("/keys")) {
      keyRequests.incrementAndGet();
    } else {
      fields.put("issuer", issuer());
      fields.put("jwks_uri", issuer() + "/keys");
      fields.put("authorization_endpoint", issuer() + "/authorize");
      fields.put("token_endpoint", issuer() + "/token");
      fields.putAll(discovery);
    }
    String body =
        path.equals("/keys")
            ? new JsonWebKeySet(key).toJson()
            : JsonWriter.compact(Tree.ofStringMap(fields));
    try (exchange) {
      exchange.sendResponseHeaders(fields.containsKey("error") ? 400 : 200, 0);
      exchange.getResponseBody().write(body.getBytes(UTF_8));
    }
  }

  @Override
  public void close() {
    server.close();
  }
}
