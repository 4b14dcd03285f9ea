package dev.skep.server.daemon;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.api.wire.rest.SignIn;
import dev.skep.api.wire.rest.SignIn.Parameters;
import dev.skep.api.wire.rest.TokenView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.client.DaemonHost;
import dev.skep.server.InProcessCli;
import dev.skep.server.leader.identity.FakeProvider;
import dev.skep.server.leader.webhook.TlsReceiver;
import dev.skep.testbed.ReservedPorts;
import dev.skep.testbed.process.ExecResult;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.awaitility.core.ConditionFactory;
import org.jose4j.jwa.AlgorithmConstraints;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.keys.HmacKey;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Signs in to a manager in this process, with a provider that also issues invalid tokens. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SignInTest {
  private static final String CALLBACK = "http://127.0.0.1:1/callback/company";
  private static final Map<String, ?> ANN =
      Map.of("email", "Ann@example.com", "email_verified", true, "groups", List.of("a", "ops"));
  private static final Map<String, ?> JOB =
      Map.of(
          "sub",
          "repo:acme/shop:ref:refs/heads/main",
          "repository",
          "acme/shop",
          "event_name",
          "push");
  private static final String RULES =
      """
      - {name: root, claims: {realm.roles: root}, role: admin, createTokens: true}
      - {name: ops, claims: {groups: ops}, role: admin}
      - {name: staff, claims: {email: '*@example.com'}, role: viewer}
      - {name: shop, audience: ci, claims: {repository: acme/shop}, role: deployer, stacks: [shop]}
      """;

  private final FakeProvider provider = new FakeProvider("127.0.0.1");
  private Path files;
  private Settings settings;
  private Daemon daemon;
  private String pin;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    files = directory;
    settings =
        Settings.read(
            List.of(
                "--runtime=simulated",
                "--data-dir=" + files.resolve("data"),
                "--socket=" + files.resolve("skep.sock"),
                "--listen-addr=127.0.0.1:" + ReservedPorts.reserve(),
                "--raft-addr=127.0.0.1:" + ReservedPorts.reserve()),
            files.resolve("none.yml"));
    daemon = new Daemon(settings);
    local("swarm", "init", "--advertise-addr=" + settings.listen()).orThrow();
    Files.writeString(files.resolve("password"), "client/password\n");
    local("secret", "create", "client", "password").orThrow();
    apply(provider.issuer(), RULES).orThrow();
    String login = socket().get("/identityproviders/company").at("login").text();
    pin = login.substring(login.lastIndexOf(' ') + 1);
  }

  @AfterAll
  void stop() {
    daemon.close();
    provider.close();
  }

  /** Also checks that no test has leaked a token of the provider. An ID token starts with eyJ. */
  @AfterEach
  void reset() throws IOException {
    provider.overrideDiscovery(Map.of());
    apply(provider.issuer(), RULES).orThrow();
    socket()
        .list("/tokens", TokenView.class)
        .forEach(it -> socket().delete("/tokens/" + it.name()));
    assertThat(
            JsonWriter.compact(socket().get("/audit"))
                + JsonWriter.compact(socket().get("/events")))
        .doesNotContain(FakeProvider.CANARY, "eyJ");
  }

  private DaemonClient socket() {
    return new DaemonClient(settings.socket());
  }

  private ExecResult local(String... arguments) {
    return new InProcessCli(files, Map.of("SKEP_SOCKET", settings.socket().toString()))
        .run(arguments);
  }

  private InProcessCli remote(String token) {
    return new InProcessCli(
        files,
        Map.of(
            "SKEP_HOST",
            "https://" + settings.listen(),
            "SKEP_TOKEN",
            token,
            "SKEP_CA_PIN",
            pin,
            "HOME",
            files.toString()));
  }

  private ExecResult apply(String issuer, String rules) throws IOException {
    Files.writeString(
        files.resolve("provider.yml"),
        """
        apiVersion: skep.dev/v1
        kind: IdentityProvider
        metadata: {name: company}
        spec:
          issuer: %s
          clientId: skep
          clientSecret: client
          renewInterval: 5s
          ca: %s
          rules:
        %s\
        """
            .formatted(issuer, JsonWriter.compact(Tree.of(TlsReceiver.ca())), rules.indent(4)));
    return local("apply", "-f", "provider.yml");
  }

  /** Sends a request without credentials, and waits if the tests have reached the rate limit. */
  private <T extends Record> T post(String path, Parameters request, Class<T> type) {
    while (true) {
      try {
        return anonymous().post(path, request, type);
      } catch (DaemonException e) {
        if (!e.hasCode(ErrorResponse.RATE_LIMITED)) {
          throw e;
        }
        LockSupport.parkNanos(Duration.ofMillis(250).toNanos());
      }
    }
  }

  private DaemonClient anonymous() {
    return DaemonClient.anonymous(
        (DaemonHost.Https) DaemonHost.parseList("https://" + settings.listen()).getFirst(), pin);
  }

  /** Runs the code flow. The arguments replace claims, and parameters of the redirect. */
  private String signIn(Map<String, ?> claims, Map<String, String> redirect) {
    Parameters request = Parameters.NONE.withProvider("company").withRedirectUri(CALLBACK);
    SignIn.Authorization page = post(SignIn.AUTHORIZE, request, SignIn.Authorization.class);
    assertThat(page.url()).contains("code_challenge_method=S256").doesNotContain(page.verifier());
    Map<String, Object> all = new HashMap<>(claims);
    all.putIfAbsent("nonce", page.url().replaceFirst(".*&nonce=([^&]*).*", "$1"));
    provider.issue(provider.sign("skep", all));
    Map<String, String> callback =
        new HashMap<>(Map.of("code", FakeProvider.CANARY, "state", page.state()));
    callback.putAll(redirect);
    return session(request.withVerifier(page.verifier()).withCallback(callback));
  }

  private String session(Parameters request) {
    return Objects.requireNonNull(post(SignIn.SESSION, request, SignIn.Result.class).credentials())
        .token();
  }

  private String exchange(String idToken) {
    return session(Parameters.NONE.withIdToken(idToken));
  }

  private long sessions() {
    return socket().list("/tokens", TokenView.class).size();
  }

  private void assertRejected(String problem, ThrowingCallable attempt) {
    long before = sessions();
    assertThatThrownBy(attempt).hasMessageContaining(problem).hasMessageNotContaining("eyJ");
    assertThat(sessions()).isEqualTo(before);
  }

  private static Map<String, ?> with(Map<String, ?> claims, String name, Object value) {
    Map<String, Object> changed = new HashMap<>(claims);
    changed.put(name, value);
    return changed;
  }

  @Test
  void firstMatchingRuleAppliesAndRecordsNameThePerson() {
    InProcessCli ann = remote(signIn(ANN, Map.of()));

    assertThat(provider.lastLogin()).isEqualTo("Basic c2tlcDpjbGllbnQlMkZwYXNzd29yZA==");
    assertThat(ann.run("whoami").orThrow().stdout())
        .contains("oidc:company/Ann@example.com", "admin", "ops (groups=ops)", "Subject: 42");
    ann.run("network", "create", "anns").orThrow();
    assertThat(local("audit", "--user=Ann@example.com").stdout())
        .contains("/networks", "/sign-in/session");
    assertThat(local("token", "ls").stdout()).contains("session-", "oidc:company/Ann@example.com");
    local("token", "revoke", "--by=ann@example.com").orThrow();
    assertThat(ann.run("whoami").stderr()).contains("run 'skep login'");
  }

  @Test
  void sessionCreatesATokenOnlyIfItsRuleAllowsThat() {
    String[] create = {"token", "create", "kept", "--role=viewer"};

    assertThat(remote(signIn(ANN, Map.of())).run(create).stderr()).contains("outlive your session");
    InProcessCli root = remote(signIn(Map.of("realm", Map.of("roles", List.of("root"))), Map.of()));
    root.run(create).orThrow();
    assertThat(root.run("logout").orThrow().stdout()).contains("Signed out oidc:company/42");
    assertThat(root.run("logout").orThrow().stdout()).contains("already ended");
  }

  @Test
  void revocationFindsWhatAUserObtainedUnderAnEarlierName() {
    Map<String, ?> claims = with(ANN, "realm", Map.of("roles", List.of("root")));
    claims = with(claims, "groups", List.of());
    InProcessCli ann = remote(signIn(claims, Map.of()));
    ann.run("token", "create", "early", "--role=viewer").orThrow();
    provider.issue(provider.sign("skep", with(claims, "email", "married@example.com")));

    await()
        .atMost(Duration.ofMinutes(1))
        .until(
            () -> local("token", "revoke", "--by=married@example.com").stdout().contains("early"));

    assertThat(ann.run("whoami").stderr()).contains("run 'skep login'");
  }

  @Test
  void clientSecretCannotBeRemoved() {
    assertThat(local("secret", "rm", "client").stderr())
        .contains("in use by identity provider company");
  }

  @Test
  void invalidSignInOfAPersonIsRejected() {
    Map<String, String> none = Map.of();

    assertRejected("another issuer", () -> signIn(with(ANN, "iss", "https://other.test"), none));
    assertRejected("another audience", () -> signIn(with(ANN, "aud", "other"), none));
    assertRejected("another client", () -> signIn(with(ANN, "azp", "other"), none));
    assertRejected("nonce of another", () -> signIn(with(ANN, "nonce", "other"), none));
    assertRejected("state of another", () -> signIn(ANN, Map.of("state", "other")));
    assertRejected("another issuer", () -> signIn(ANN, Map.of("iss", "https://other.test")));
    assertRejected("no verified email", () -> signIn(Map.of("email", "ann@example.com"), none));
    Parameters elsewhere =
        Parameters.NONE.withProvider("company").withRedirectUri("https://other.test/callback");
    assertRejected(
        "another site", () -> post(SignIn.AUTHORIZE, elsewhere, SignIn.Authorization.class));
  }

  @Test
  void invalidTokenOfAPipelineIsRejected() {
    JsonWebSignature unsigned = provider.draft("ci", JOB);
    unsigned.setAlgorithmConstraints(AlgorithmConstraints.NO_CONSTRAINTS);
    unsigned.setAlgorithmHeaderValue("none");
    unsigned.setKey(null);
    JsonWebSignature symmetric = provider.draft("ci", JOB);
    symmetric.setAlgorithmHeaderValue("HS256");
    symmetric.setKey(new HmacKey(provider.key().getPublicKey().getEncoded()));
    JsonWebSignature access = provider.draft("ci", JOB);
    access.setHeader("typ", "at+jwt");
    BiConsumer<String, Map<String, ?>> rejects =
        (problem, claims) -> assertRejected(problem, () -> exchange(provider.sign("ci", claims)));

    assertRejected("asymmetric", () -> exchange(FakeProvider.serialize(unsigned)));
    assertRejected("asymmetric", () -> exchange(FakeProvider.serialize(symmetric)));
    assertRejected("is an access token", () -> exchange(FakeProvider.serialize(access)));
    assertRejected("another audience", () -> exchange(provider.sign("skep", ANN)));
    rejects.accept("is an access token", with(JOB, "typ", "Bearer"));
    rejects.accept("no identity provider", with(JOB, "iss", "https://other.test"));
    rejects.accept("has expired", with(JOB, "exp", 1));
    rejects.accept("more than a day", with(JOB, "exp", Integer.MAX_VALUE));
    rejects.accept("repository=fork/shop", with(JOB, "repository", "fork/shop"));
    rejects.accept("event_name=pull_request", with(JOB, "event_name", "pull_request_target"));
    rejects.accept("no rule", with(JOB, "pipeline_source", "merge_request_event"));
    rejects.accept("no rule", ANN);
  }

  @Test
  void pipelineExchangesItsTokenOnce() {
    String idToken = provider.sign("ci", JOB);
    InputStream response =
        new ByteArrayInputStream(("{\"value\": \"" + idToken + "\"}").getBytes(UTF_8));

    InProcessCli job =
        remote(remote("").run(response, "login", "--id-token-stdin").orThrow().text());

    assertThat(job.run("whoami").stdout())
        .contains("oidc:company/repo:acme/shop:ref:refs/heads/main", "deployer");
    assertThat(files.resolve(".config")).doesNotExist();
    assertRejected("has been used before", () -> exchange(idToken));
    job.run("logout").orThrow();
    assertThat(job.run("whoami").succeeded()).isFalse();
    assertRejected("has been used before", () -> exchange(idToken));
  }

  @Test
  void unknownKeysCauseFewDownloadsAndARotationWorks() {
    exchange(provider.sign("ci", JOB));
    int before = provider.keyRequests();
    Instant start = Instant.now();
    for (int i = 0; i < 8; i++) {
      JsonWebSignature forged = provider.draft("ci", JOB);
      forged.setKeyIdHeaderValue("unknown-" + i);
      Parameters request = Parameters.NONE.withIdToken(FakeProvider.serialize(forged));
      assertThatThrownBy(() -> anonymous().post(SignIn.SESSION, request))
          .isInstanceOf(DaemonException.class);
    }
    assertThat((long) provider.keyRequests() - before)
        .isLessThanOrEqualTo(1 + Duration.between(start, Instant.now()).toSeconds() / 5);

    provider.rotateKey();
    exchange(provider.sign("ci", JOB));
    provider.rotateKey();
    signIn(ANN, Map.of());
  }

  @Test
  void narrowedRuleEndsItsSessionsAndTheirStreams() throws IOException {
    InProcessCli ann = remote(signIn(ANN, Map.of()));
    InProcessCli job = remote(exchange(provider.sign("ci", JOB)));
    CompletableFuture<ExecResult> watch =
        CompletableFuture.supplyAsync(() -> job.run("watch"), Thread::startVirtualThread);

    apply(provider.issuer(), RULES.replace("acme/shop", "acme/blog")).orThrow();

    assertThat(job.run("whoami").succeeded()).isFalse();
    assertThat(watch).succeedsWithin(Duration.ofMinutes(1));
    ann.run("whoami").orThrow();
  }

  @Test
  void renewalTakesTheCurrentGroupsAndSurvivesAnOutage() {
    InProcessCli ann = remote(signIn(ANN, Map.of()));
    ConditionFactory renewal = await().atMost(Duration.ofMinutes(1));

    provider.fail("unauthorized_client");
    renewal.until(() -> local("status").stdout().contains("SessionRenewalFailed"));
    provider.issue(provider.sign("skep", with(ANN, "groups", List.of())));
    renewal.until(() -> ann.run("whoami").stdout().contains("viewer"));
    assertThat(local("status").stdout()).doesNotContain("SessionRenewalFailed");
    provider.fail("invalid_grant");
    renewal.until(() -> ann.run("whoami").stderr().contains("run 'skep login'"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          claims: {}                                              | can match any account
          claims: {sub: "*"}                                      | can match any account
          claims: {groups: [ops, "acme*"]}                        | can match any account
          claims: {email: "*example.com"}                         | can match any account
          claims: {email: "*@gmail.com"}                          | can match any account
          claims: {address.country: DE}                           | can match any account
          claims: {email_verified: true, preferred_username: ann} | can match any account
          audience: ci, claims: {ref: main, sub: "repo:acme/*"}   | any repository
          audience: skep, claims: {sub: a}                        | must differ from 'clientId'
          claims: {sub: a}, createTokens: true                    | requires the admin role
          """)
  void unsafeRuleIsRejected(String fields, String problem) throws IOException {
    assertThat(apply(provider.issuer(), "- {name: a, role: viewer, %s}".formatted(fields)).stderr())
        .contains("provider.yml:", problem);
  }

  @Test
  void applyChecksTheIssuer() throws IOException {
    String slash = provider.issuer() + "/";

    assertThat(apply("http://127.0.0.1:1", RULES).stderr()).contains("must be an HTTPS URL");
    assertThat(apply(slash, RULES).stderr())
        .contains("is for the issuer " + provider.issuer() + ";");
    provider.overrideDiscovery(Map.of("issuer", slash, "token_endpoint", "http://127.0.0.1:1"));
    assertThat(apply(slash, RULES).stderr()).contains("token_endpoint is not an HTTPS URL");
    assertThat(local("get", "identityproviders").stdout()).doesNotContain(slash);
    assertThat(apply("https://127.0.0.1:1", RULES).orThrow().stderr())
        .contains("cannot sign in anyone yet");
  }
}
