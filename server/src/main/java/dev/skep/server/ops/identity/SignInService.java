package dev.skep.server.ops.identity;

import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.token.SessionAdmission;
import dev.skep.api.Id;
import dev.skep.api.access.Claims;
import dev.skep.api.model.IdentityProvider;
import dev.skep.api.model.Token;
import dev.skep.api.state.ClusterState;
import dev.skep.api.util.Futures;
import dev.skep.api.util.TokenBucket;
import dev.skep.api.value.SealedValue;
import dev.skep.api.wire.rest.IdentityView;
import dev.skep.api.wire.rest.SessionView;
import dev.skep.api.wire.rest.SignIn;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.httpclient.HttpProxySettings;
import dev.skep.server.leader.identity.FlowSecret;
import dev.skep.server.leader.identity.IdToken;
import dev.skep.server.leader.identity.ProviderClient;
import dev.skep.server.leader.identity.ProviderClients;
import dev.skep.server.leader.identity.ProviderException;
import dev.skep.server.leader.identity.ProviderException.Type;
import java.net.HttpURLConnection;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The requests of {@link SignIn}, whose clients are not authenticated. Nothing reaches the other
 * managers before a provider has confirmed an identity that a rule matches. This class is
 * thread-safe. Its methods block, and throw {@link RejectedException} for an invalid request.
 */
public final class SignInService {
  /** Maximum remaining lifetime of a pipeline's ID token, whose use is recorded until then. */
  private static final Duration MAX_ID_TOKEN_LIFETIME = Duration.ofHours(25);

  /** Covers the tolerance for an expired ID token, and the differences between the clocks. */
  private static final Duration RETENTION_MARGIN = Duration.ofMinutes(5);

  private final Supplier<ClusterAccess> access;
  private final ProviderClients clients;
  private final InstantSource clock;
  private final RandomGenerator random = new SecureRandom();

  /** Keeps anonymous clients from using up a provider's rate limit, which the renewals need. */
  private final TokenBucket providerRequests =
      new TokenBucket(Duration.ofMillis(200), 50, System.nanoTime());

  /**
   * @param access returns the cluster, or fails if this node is not an active manager
   * @param clock the clock by which tokens expire
   */
  public SignInService(
      Supplier<ClusterAccess> access, HttpProxySettings httpProxy, InstantSource clock) {
    this.access = access;
    this.clients = new ProviderClients(httpProxy, InstantSource.system());
    this.clock = clock;
  }

  private ClusterState state() {
    return access.get().store().state();
  }

  /** Lists the providers for people. It fails without a leader, so that a client tries another. */
  public SignIn.Providers providers() {
    if (access.get().store().leadership().view().leader().isEmpty()) {
      throw Rejection.temporary("this manager has no leader; try again, or use another manager");
    }
    return new SignIn.Providers(forPeople().map(it -> it.meta().name()).toList());
  }

  private Stream<IdentityProvider> forPeople() {
    return state().identityProviders().filter(it -> !it.spec().clientId().isEmpty());
  }

  private IdentityProvider find(SignIn.Parameters request) {
    return forPeople()
        .filter(it -> it.meta().name().equals(request.provider()))
        .findFirst()
        .orElseThrow(() ->
            Rejection.notFound("no identity provider with that name signs in people; check it"));
  }

  /** Starts the authorization code flow. The caller has checked the redirect URI. */
  public SignIn.Authorization authorize(SignIn.Parameters request)
      throws ProviderException, InterruptedException {
    IdentityProvider provider = find(request);
    return clients
        .of(state(), provider)
        .authorize(request.redirectUri(), FlowSecret.generate(provider.id(), random));
  }

  /** Starts the device flow. */
  public SignIn.Authorization authorizeDevice(SignIn.Parameters request)
      throws ProviderException, InterruptedException {
    IdentityProvider provider = find(request);
    ProviderClient client = clients.of(state(), provider);
    return client.authorizeDevice(
        FlowSecret.generate(provider.id(), random), prepareRequest(client));
  }

  /** Counts a request to a provider, and returns the client's secret for it. */
  private String prepareRequest(ProviderClient client) throws ProviderException {
    if (!providerRequests.tryConsume(System.nanoTime())) {
      throw new ProviderException(Type.SLOW_DOWN, "too many sign-ins are in progress; try again");
    }
    return client.password(access.get());
  }

  /** Starts a session, unless a device has not been confirmed yet. */
  public SignIn.Result startSession(SignIn.Parameters request)
      throws ProviderException, InterruptedException {
    if (!request.idToken().isEmpty()) {
      return startForPipeline(request);
    }
    IdentityProvider provider = find(request);
    ProviderClient client = clients.of(state(), provider);
    FlowSecret secret = new FlowSecret(provider.id(), request.verifier());
    boolean device = !request.deviceCode().isEmpty();
    Map<String, String> grant =
        device
            ? Map.of(
                "grant_type", "urn:ietf:params:oauth:grant-type:device_code",
                "device_code", request.deviceCode(),
                "code_verifier", secret.verifier())
            : Map.of(
                "grant_type", "authorization_code",
                "code", codeOf(request.callback(), provider, secret),
                "redirect_uri", request.redirectUri(),
                "code_verifier", secret.verifier());
    Instant now = clock.instant();
    ProviderClient.Issued issued;
    try {
      issued = client.exchange(grant, prepareRequest(client));
    } catch (ProviderException e) {
      if (device && (e.type() == Type.PENDING || e.type() == Type.SLOW_DOWN)) {
        return new SignIn.Result(null, null, e.type() == Type.SLOW_DOWN);
      }
      throw e;
    }
    Claims claims = client.verify(issued).claims();
    if (!device && !List.of(secret.nonce()).equals(claims.values().get("nonce"))) {
      throw new ProviderException(Type.REJECTED, "the ID token has the nonce of another sign-in");
    }
    @Nullable SealedValue refreshToken =
        issued.refreshToken().isEmpty() ? null : access.get().encrypt(issued.refreshToken());
    return start(
        new SessionAdmission.Confirmation(provider, claims, now, refreshToken),
        Id.random(random),
        null,
        request.certificate());
  }

  /** Checks the provider's redirect (RFC 6749, section 4.1.2, and RFC 9207). */
  private static String codeOf(
      Map<String, String> callback, IdentityProvider provider, FlowSecret secret)
      throws ProviderException {
    String issuer = provider.spec().issuer();
    if (!secret.state().equals(callback.get("state"))) {
      throw new ProviderException(
          Type.REJECTED, "the redirect has the state of another sign-in; start again");
    } else if (!callback.getOrDefault("iss", issuer).equals(issuer)) {
      throw new ProviderException(Type.REJECTED, "the redirect is from another issuer");
    } else if (!callback.containsKey("code")) {
      throw ProviderClient.errorOf(
          HttpURLConnection.HTTP_BAD_REQUEST, callback.getOrDefault("error", "invalid_request"));
    }
    return callback.get("code");
  }

  private SignIn.Result startForPipeline(SignIn.Parameters request)
      throws ProviderException, InterruptedException {
    ClusterState state = state();
    Claims claimed = IdToken.unverifiedClaims(request.idToken());
    IdentityProvider provider =
        state
            .identityProviders()
            .filter(
                it -> request.provider().isEmpty() || it.meta().name().equals(request.provider()))
            .filter(it -> List.of(it.spec().issuer()).equals(claimed.values().get("iss")))
            .filter(it ->
                it.spec().rules().stream().anyMatch(IdentityProvider.Rule::appliesToPipelines))
            // Several providers can have the same issuer.
            .min(Comparator.comparing(it -> claimed.match(it.spec(), true).isEmpty()))
            .orElseThrow(() ->
                new ProviderException(
                    Type.REJECTED,
                    "no identity provider has the ID token's issuer and a rule with an audience"));
    Instant now = clock.instant();
    IdToken token = clients.of(state, provider).verifyPipeline(request.idToken());
    if (token.expiresAt().isAfter(now.plus(MAX_ID_TOKEN_LIFETIME))) {
      throw new ProviderException(
          Type.REJECTED, "the ID token is valid for more than a day; shorten the job's timeout");
    }
    return start(
        new SessionAdmission.Confirmation(provider, token.claims(), now, null),
        token.fingerprint(),
        token.expiresAt().plus(RETENTION_MARGIN),
        request.certificate());
  }

  private SignIn.Result start(
      SessionAdmission.Confirmation confirmed,
      Id proof,
      @Nullable Instant retainUntil,
      boolean certificate)
      throws InterruptedException {
    ClusterState local = state();
    NewCredentials credentials =
        NewCredentials.generate(local.cluster().orElseThrow(), certificate);
    Id id = credentials.token().id();
    SessionAdmission.NewSession desired =
        new SessionAdmission.NewSession(
            id, credentials.token().hash(), credentials.certificateHash(), proof, retainUntil);
    String user = SessionAdmission.userOf(confirmed, retainUntil != null);
    AdmissionFunction admission =
        (state, request) -> SessionAdmission.start(state, request, confirmed, desired);
    // Anyone can get a valid token from a public provider, so rejections must stay local.
    var _ = admission.evaluate(local, new Request(id, confirmed.at(), user));
    Token token =
        Futures.await(access.get().submit(user, admission))
            .committed()
            .state()
            .token(id)
            .orElseThrow(() -> Rejection.temporary("the session has already ended; sign in again"));
    return new SignIn.Result(
        credentials.toView(List.of()),
        new IdentityView(user, token.access(), SessionView.of(token)),
        false);
  }
}
