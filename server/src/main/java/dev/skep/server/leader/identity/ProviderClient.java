package dev.skep.server.leader.identity;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.model.IdentityProvider;
import dev.skep.api.value.Strings;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.SignIn;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.cluster.store.SecretText;
import dev.skep.server.httpclient.HttpProxySettings;
import dev.skep.server.leader.identity.ProviderException.Type;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URLEncoder;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jose4j.jwk.JsonWebKey;
import org.jspecify.annotations.Nullable;

/** The OpenID Connect client for one provider. It is thread-safe, and its methods block. */
public final class ProviderClient {
  /** How long the metadata and keys are used, which limits the trust in a withdrawn key. */
  private static final Duration CACHE_TIME = Duration.ofMinutes(5);

  /** Minimum time between two downloads that an unauthenticated client can cause. */
  private static final Duration MIN_DOWNLOAD_INTERVAL = Duration.ofSeconds(5);

  /** Maximum length of a refresh token, which each renewal writes to the Raft log. */
  private static final int MAX_REFRESH_TOKEN_LENGTH = 16 * 1024;

  private static final long DEFAULT_POLL_SECONDS = 5;

  private final IdentityProvider.Spec spec;
  private final ProviderConnection connection;
  private final InstantSource clock;
  private final ReentrantLock downloads = new ReentrantLock();
  private volatile @Nullable Cached cached;

  /** The time of the last download, and why it failed. Both are guarded by {@link #downloads}. */
  private Instant attemptedAt = Instant.EPOCH;

  private @Nullable ProviderException failure;

  private record Cached(Discovery discovery, List<JsonWebKey> keys, Instant at) {}

  /**
   * The tokens in a response.
   *
   * @param idToken the ID token, which has not been verified, or empty
   * @param refreshToken the refresh token, or empty
   * @param accessToken the access token, which is never stored, or empty
   */
  public record Issued(String idToken, String refreshToken, String accessToken) {
    /** Returns a description that omits the tokens. */
    @Override
    public String toString() {
      return "Issued";
    }
  }

  /**
   * Creates a client, which does not connect yet.
   *
   * @param clock the host's clock
   */
  public ProviderClient(
      IdentityProvider.Spec spec, HttpProxySettings httpProxy, InstantSource clock) {
    this.spec = spec;
    this.connection = new ProviderConnection(spec.ca(), httpProxy);
    this.clock = clock;
  }

  IdentityProvider.Spec spec() {
    return spec;
  }

  /** Checks that the provider has the metadata and keys for its rules. */
  public void check() throws ProviderException, InterruptedException {
    Discovery discovery = current().discovery();
    if (!spec.clientId().isEmpty()) {
      required(discovery.authorization());
      required(discovery.token());
    }
  }

  private static URI required(Optional<URI> endpoint) throws ProviderException {
    return endpoint.orElseThrow(() ->
        new ProviderException(
            Type.INVALID_DISCOVERY, "the provider cannot sign in people; remove 'clientId'"));
  }

  private Cached current() throws ProviderException, InterruptedException {
    Cached known = cached;
    return known != null && isRecent(known.at(), CACHE_TIME) ? known : download(known, false);
  }

  private boolean isRecent(Instant time, Duration age) {
    Instant now = clock.instant();
    return !now.isBefore(time) && now.isBefore(time.plus(age));
  }

  /**
   * Replaces outdated metadata and keys, unless another thread has done so.
   *
   * @param unlimited whether the provider itself has given a reason for the download
   */
  private Cached download(@Nullable Cached outdated, boolean unlimited)
      throws ProviderException, InterruptedException {
    downloads.lockInterruptibly();
    try {
      Cached known = cached;
      if (known != null && !known.equals(outdated)) {
        return known;
      } else if (!unlimited && isRecent(attemptedAt, MIN_DOWNLOAD_INTERVAL)) {
        throw failure != null
            ? failure
            : new ProviderException(
                Type.SLOW_DOWN,
                "no known key of the provider has signed the ID token; try again in 5 seconds");
      }
      try {
        Discovery discovery =
            Discovery.parse(spec.issuer(), connection.get(Discovery.urlOf(spec.issuer())));
        List<JsonWebKey> keys = IdToken.parseKeys(connection.get(discovery.keys()));
        Cached downloaded = new Cached(discovery, keys, clock.instant());
        cached = downloaded;
        failure = null;
        return downloaded;
      } catch (ProviderException e) {
        failure = e;
        throw e;
      } finally {
        attemptedAt = clock.instant();
      }
    } finally {
      downloads.unlock();
    }
  }

  /** Returns the page on which a person signs in, and which then redirects to the client. */
  public SignIn.Authorization authorize(String redirectUri, FlowSecret secret)
      throws ProviderException, InterruptedException {
    URI endpoint = required(current().discovery().authorization());
    Map<String, String> query = flowParameters(secret);
    query.putAll(
        Map.of(
            "client_id", spec.clientId(),
            "response_type", "code",
            "redirect_uri", redirectUri,
            "state", secret.state(),
            "nonce", secret.nonce()));
    // Google has a parameter instead of the scope of OpenID Connect Core 1.0, section 11.
    if (spec.issuer().equals("https://accounts.google.com")) {
      query.putAll(Map.of("access_type", "offline", "prompt", "consent"));
    } else if (spec.scopes().contains("offline_access")) {
      query.put("prompt", "consent");
    }
    String url =
        endpoint + (endpoint.getRawQuery() == null ? "?" : "&") + ProviderConnection.encode(query);
    return new SignIn.Authorization(url, secret.verifier(), secret.state(), "", "", 0);
  }

  private Map<String, String> flowParameters(FlowSecret secret) {
    String scopes =
        Stream.concat(Stream.of("openid"), spec.scopes().stream())
            .distinct()
            .collect(Collectors.joining(" "));
    return new HashMap<>(
        Map.of(
            "scope",
            scopes,
            "code_challenge",
            secret.challenge(),
            "code_challenge_method",
            "S256"));
  }

  /**
   * Starts the device flow (RFC 8628).
   *
   * @param password the client's secret, or empty for a public client
   */
  public SignIn.Authorization authorizeDevice(FlowSecret secret, String password)
      throws ProviderException, InterruptedException {
    URI endpoint =
        current()
            .discovery()
            .device()
            .orElseThrow(
                () -> new ProviderException(Type.UNSUPPORTED, "the provider has no device flow"));
    ProviderConnection.Response response = post(endpoint, flowParameters(secret), password);
    if (Set.of(400, 401, 403).contains(response.status())) {
      throw new ProviderException(Type.UNSUPPORTED, "the client cannot use the device flow");
    }
    Tree body = bodyOf(response);
    Optional<URI> page = Optional.empty();
    // The last key is Google's.
    for (String key :
        List.of("verification_uri_complete", "verification_uri", "verification_url")) {
      page = page.isPresent() ? page : Discovery.url(body, key);
    }
    if (page.isEmpty() || body.at("device_code").text().isEmpty()) {
      throw new ProviderException(Type.UNAVAILABLE, "the provider's response has no device code");
    }
    String interval = body.at("interval").text();
    return new SignIn.Authorization(
        page.get().toString(),
        secret.verifier(),
        "",
        Strings.storedLine(body.at("user_code").text(), 64),
        body.at("device_code").text(),
        interval.matches("[1-9]\\d?") ? Long.parseLong(interval) : DEFAULT_POLL_SECONDS);
  }

  /**
   * Requests tokens.
   *
   * @param grant the parameters of the grant, including {@code grant_type}
   * @param password the client's secret, or empty for a public client
   */
  public Issued exchange(Map<String, String> grant, String password)
      throws ProviderException, InterruptedException {
    Tree body = bodyOf(post(required(current().discovery().token()), grant, password));
    String refreshToken = body.at("refresh_token").text();
    if (body.fields().isEmpty() || refreshToken.length() > MAX_REFRESH_TOKEN_LENGTH) {
      throw new ProviderException(Type.UNAVAILABLE, "the provider's response is malformed");
    }
    return new Issued(body.at("id_token").text(), refreshToken, body.at("access_token").text());
  }

  private ProviderConnection.Response post(
      URI endpoint, Map<String, String> parameters, String password)
      throws ProviderException, InterruptedException {
    Map<String, String> form = new HashMap<>(parameters);
    form.put("client_id", spec.clientId());
    Optional<String> authorization = Optional.empty();
    if (!password.isEmpty() && current().discovery().postsSecret()) {
      form.put("client_secret", password);
    } else if (!password.isEmpty()) {
      String login =
          URLEncoder.encode(spec.clientId(), UTF_8) + ":" + URLEncoder.encode(password, UTF_8);
      authorization =
          Optional.of("Basic " + Base64.getEncoder().encodeToString(login.getBytes(UTF_8)));
    }
    return connection.post(endpoint, form, authorization);
  }

  private static Tree bodyOf(ProviderConnection.Response response) throws ProviderException {
    if (response.status() == HttpURLConnection.HTTP_OK) {
      return response.body();
    }
    throw errorOf(response.status(), response.body().at("error").text());
  }

  /** Interprets an error code (RFC 6749, section 5.2). The description could quote a token. */
  public static ProviderException errorOf(int status, String code) {
    if (!code.matches("[a-z_]{1,40}") || status >= HttpURLConnection.HTTP_INTERNAL_ERROR) {
      return new ProviderException(
          Type.UNAVAILABLE, "the provider responded with status " + status);
    }
    String message = "the provider responded with " + code;
    return switch (code) {
      case "authorization_pending" -> new ProviderException(Type.PENDING, message);
      case "slow_down" -> new ProviderException(Type.SLOW_DOWN, message);
      case "invalid_grant", "access_denied", "expired_token" ->
          new ProviderException(Type.REJECTED, message);
      case "invalid_client", "unauthorized_client" ->
          new ProviderException(
              Type.UNAVAILABLE,
              message + "; if a new sign-in fails too, check 'clientId' and 'clientSecret'");
      case "invalid_scope" -> new ProviderException(Type.UNAVAILABLE, message + "; check 'scopes'");
      default -> new ProviderException(Type.UNAVAILABLE, message);
    };
  }

  /** Verifies the ID token that the provider has issued for a person. */
  public IdToken verify(Issued issued) throws ProviderException, InterruptedException {
    if (issued.idToken().isEmpty()) {
      throw IdToken.rejected("is missing from the provider's response");
    }
    IdToken token = verify(issued.idToken(), List.of(spec.clientId()), true);
    if (!token.claims().values().getOrDefault("azp", List.of()).stream()
        .allMatch(spec.clientId()::equals)) {
      throw IdToken.rejected("was issued to another client");
    }
    return token;
  }

  /**
   * Returns whether the UserInfo endpoint, if there is one, still knows a subject. A new ID token
   * does not prove that the account is enabled.
   */
  boolean knowsUser(Issued issued, String subject) throws ProviderException, InterruptedException {
    Optional<URI> endpoint = current().discovery().userInfo();
    if (endpoint.isEmpty() || !issued.accessToken().matches("\\p{Graph}+")) {
      return true;
    }
    ProviderConnection.Response response = connection.get(endpoint.get(), issued.accessToken());
    return switch (response.status()) {
      case HttpURLConnection.HTTP_OK -> response.body().at("sub").text().equals(subject);
      case HttpURLConnection.HTTP_UNAUTHORIZED, HttpURLConnection.HTTP_FORBIDDEN -> false;
      default -> throw errorOf(response.status(), "");
    };
  }

  /** Verifies the ID token that a pipeline has presented. */
  public IdToken verifyPipeline(String token) throws ProviderException, InterruptedException {
    List<String> audiences =
        spec.rules().stream()
            .filter(IdentityProvider.Rule::appliesToPipelines)
            .map(IdentityProvider.Rule::audience)
            .distinct()
            .toList();
    return verify(token, audiences, false);
  }

  private IdToken verify(String token, List<String> audiences, boolean fromProvider)
      throws ProviderException, InterruptedException {
    Cached before = cached;
    Cached used = current();
    Optional<IdToken> verified =
        IdToken.verify(token, used.keys(), spec.issuer(), audiences, clock.instant());
    if (verified.isEmpty() && used.equals(before)) {
      // The provider may have rotated its key.
      List<JsonWebKey> keys = download(used, fromProvider).keys();
      verified = IdToken.verify(token, keys, spec.issuer(), audiences, clock.instant());
    }
    return verified.orElseThrow(() -> IdToken.rejected("is not signed by a key of the provider"));
  }

  /** Returns the client's secret, or an empty string for a public client. */
  public String password(ClusterAccess cluster) throws ProviderException {
    return spec.clientSecret().isEmpty()
        ? ""
        : cluster
            .readSecret(spec.clientSecret())
            .flatMap(SecretText::of)
            .orElseThrow(() ->
                new ProviderException(
                    Type.UNAVAILABLE,
                    "the secret that 'clientSecret' names does not exist; store it with 'skep secret create'"));
  }
}
