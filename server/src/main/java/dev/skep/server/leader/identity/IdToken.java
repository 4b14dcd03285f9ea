package dev.skep.server.leader.identity;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.Id;
import dev.skep.api.access.Claims;
import dev.skep.api.value.Strings;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Tree;
import dev.skep.server.leader.identity.ProviderException.Type;
import java.time.Instant;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jose4j.jwa.AlgorithmConstraints;
import org.jose4j.jwk.JsonWebKey;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.jwt.JwtClaims;
import org.jose4j.jwt.MalformedClaimException;
import org.jose4j.jwt.NumericDate;
import org.jose4j.jwt.consumer.ErrorCodes;
import org.jose4j.jwt.consumer.InvalidJwtException;
import org.jose4j.jwt.consumer.JwtConsumerBuilder;
import org.jose4j.keys.resolvers.JwksVerificationKeyResolver;
import org.jose4j.lang.JoseException;
import org.jose4j.lang.UnresolvableKeyException;

/**
 * An ID token whose claims have been checked as OpenID Connect Core 1.0, section 3.1.3.7, requires.
 * The nonce is left to the caller.
 *
 * @param fingerprint identifies the signed content, which a new signature does not change
 */
public record IdToken(Claims claims, Instant expiresAt, Id fingerprint) {
  /** The tolerated difference between the clocks of the provider and the manager. */
  private static final int SKEW_SECONDS = 60;

  /** A symmetric algorithm would let anyone sign with the public key. */
  private static final Set<String> ALGORITHMS =
      Set.of("RS256 RS384 RS512 PS256 PS384 PS512 ES256 ES384 ES512 EdDSA".split(" "));

  private static final Pattern COMPACT = Pattern.compile("[\\w-]+\\.[\\w-]+\\.[\\w-]*");

  /** Maximum length of a subject (OpenID Connect Core 1.0, section 2), and of other values. */
  private static final int MAX_VALUE_LENGTH = 512;

  private static final int MAX_CLAIM_DEPTH = 4;

  /** Reads a JSON Web Key Set. Keys of unknown types are ignored. */
  static List<JsonWebKey> parseKeys(Tree keys) throws ProviderException {
    try {
      return new JsonWebKeySet(JsonWriter.compact(keys)).getJsonWebKeys();
    } catch (JoseException | ClassCastException _) {
      throw new ProviderException(Type.UNAVAILABLE, "the provider's keys are malformed");
    }
  }

  /** Returns the claims of a token. Nothing has verified them. */
  public static Claims unverifiedClaims(String token) throws ProviderException {
    Map<String, List<String>> values = new HashMap<>();
    flatten("", part(token, 1), 1, values);
    return new Claims(values);
  }

  /** Decodes the header or the payload with a parser that limits their depth. */
  private static Tree part(String token, int index) throws ProviderException {
    try {
      if (COMPACT.matcher(token).matches()) {
        byte[] json = Base64.getUrlDecoder().decode(token.split("\\.", -1)[index]);
        return JsonReader.read(new String(json, UTF_8));
      }
    } catch (IllegalArgumentException _) {
      // The parser's message could quote the token.
    }
    throw rejected("is not a JSON Web Token");
  }

  /**
   * Verifies a token.
   *
   * @param audiences the audiences of which the token must have one
   * @return empty if none of the keys verifies the signature
   */
  static Optional<IdToken> verify(
      String token, List<JsonWebKey> keys, String issuer, List<String> audiences, Instant now)
      throws ProviderException {
    Tree header = part(token, 0);
    Tree payload = part(token, 1);
    if (!ALGORITHMS.contains(header.at("alg").text())) {
      throw rejected("is not signed with an asymmetric algorithm, such as RS256");
    } else if (!isOfType(header, "jwt") || !isOfType(payload, "id")) {
      // RFC 9068 marks an access token in the header, and Keycloak does so in the payload.
      throw rejected("is an access token, or has another type");
    }
    JwksVerificationKeyResolver resolver = new JwksVerificationKeyResolver(keys);
    resolver.setDisambiguateWithVerifySignature(true);
    try {
      JwtClaims verified =
          new JwtConsumerBuilder()
              .setVerificationKeyResolver(resolver)
              .setJwsAlgorithmConstraints(
                  AlgorithmConstraints.ConstraintType.PERMIT, ALGORITHMS.toArray(String[]::new))
              .setExpectedIssuer(issuer)
              .setExpectedAudience(true, audiences.toArray(String[]::new))
              .setRequireSubject()
              .setRequireExpirationTime()
              .setEvaluationTime(NumericDate.fromSeconds(now.getEpochSecond()))
              .setAllowedClockSkewInSeconds(SKEW_SECONDS)
              .build()
              .processToClaims(token);
      Claims claims = unverifiedClaims(token);
      if (claims.subject().isEmpty()) {
        throw rejected("has no usable subject");
      }
      return Optional.of(
          new IdToken(
              claims,
              Instant.ofEpochMilli(verified.getExpirationTime().getValueInMillis()),
              Id.derive(new Id(0, 0), token.substring(0, token.lastIndexOf('.')))));
    } catch (InvalidJwtException e) {
      if (e.hasErrorCode(ErrorCodes.SIGNATURE_INVALID)
          || e.getCause() instanceof UnresolvableKeyException) {
        return Optional.empty();
      }
      throw rejected(describe(e, audiences));
    } catch (MalformedClaimException _) {
      throw rejected("is malformed");
    }
  }

  private static boolean isOfType(Tree part, String expected) {
    String type = part.at("typ").text();
    return type.isEmpty() || type.equalsIgnoreCase(expected);
  }

  private static String describe(InvalidJwtException failure, List<String> audiences) {
    if (failure.hasErrorCode(ErrorCodes.ISSUER_INVALID)) {
      return "is from another issuer";
    } else if (failure.hasErrorCode(ErrorCodes.AUDIENCE_INVALID)) {
      return "is for another audience; request one for " + String.join(" or ", audiences);
    } else if (failure.hasExpired() || failure.hasErrorCode(ErrorCodes.NOT_YET_VALID)) {
      return "has expired or is not valid yet; request a new one, and check the managers' clocks";
    }
    return "is malformed, or lacks a required claim";
  }

  /** A claim whose name contains dots takes precedence over a nested one with the same path. */
  private static void flatten(
      String prefix, Tree claims, int depth, Map<String, List<String>> values) {
    if (depth < MAX_CLAIM_DEPTH) {
      claims
          .fields()
          .forEach((name, value) -> flatten(prefix + name + ".", value, depth + 1, values));
    }
    claims
        .fields()
        .forEach((name, value) ->
            values.put(
                prefix + name,
                (value.items().isEmpty() ? Stream.of(value) : value.items().stream())
                    .map(Tree::text)
                    .filter(it -> !it.isEmpty() && it.length() <= MAX_VALUE_LENGTH)
                    .filter(it -> Strings.wellFormed(it).equals(it))
                    .toList()));
  }

  static ProviderException rejected(String problem) {
    return new ProviderException(Type.REJECTED, "the ID token " + problem);
  }
}
