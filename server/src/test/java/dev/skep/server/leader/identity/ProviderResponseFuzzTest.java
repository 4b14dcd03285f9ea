package dev.skep.server.leader.identity;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.fuzz.FuzzTarget;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Tree;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.jwk.PublicJsonWebKey;
import org.jose4j.jws.JsonWebSignature;

/**
 * Fuzzes the decoders of ID tokens, discovery documents and keys. The input is also signed as the
 * payload of a token, because anyone can have a public provider sign some claims.
 */
class ProviderResponseFuzzTest implements FuzzTarget {
  private static final String ISSUER = "https://sso.test";
  private static final PublicJsonWebKey KEY = FakeProvider.newKey();
  private static final String PAYLOAD =
      """
      {"iss": "https://sso.test", "aud": ["skep"], "sub": "1", "exp": 60, "a": {"b": [1, true]}}\
      """;

  @Override
  public List<byte[]> seeds() {
    return FuzzTarget.utf8(
        PAYLOAD,
        sign(PAYLOAD),
        new JsonWebKeySet(KEY).toJson(),
        "{\"issuer\": \"https://sso.test\", \"jwks_uri\": \"https://sso.test/keys\"}");
  }

  private static String sign(String payload) {
    JsonWebSignature token = new JsonWebSignature();
    token.setPayload(payload);
    token.setAlgorithmHeaderValue("ES256");
    token.setKey(KEY.getPrivateKey());
    return FakeProvider.serialize(token);
  }

  @Override
  public boolean check(byte[] input) throws Exception {
    String text = new String(input, UTF_8);
    boolean accepted = accepts(() -> verifies(text));
    accepted |= accepts(() -> verifies(sign(text)));
    Tree json;
    try {
      json = JsonReader.read(text);
    } catch (IllegalArgumentException _) {
      return accepted;
    }
    accepted |= accepts(() -> Discovery.parse(ISSUER, json).keys().getScheme().equals("https"));
    return accepts(() -> !IdToken.parseKeys(json).isEmpty()) || accepted;
  }

  private static boolean verifies(String token) throws ProviderException {
    return IdToken.verify(token, List.of(KEY), ISSUER, List.of("skep"), Instant.EPOCH).isPresent();
  }

  private static boolean accepts(Callable<Boolean> decoder) throws Exception {
    try {
      return decoder.call();
    } catch (ProviderException e) {
      assertThat(e).hasNoCause();
      return false;
    }
  }
}
