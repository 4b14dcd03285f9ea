package dev.skep.server.leader.tag;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import dev.skep.admission.images.TagGroup;
import dev.skep.agent.runtime.RegistryCredentials;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Bytes;
import dev.skep.api.model.ImageUpdateSpec;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.RegistryName;
import dev.skep.api.wire.docker.RegistryAuth;
import dev.skep.server.httpclient.HttpProxySettings;
import dev.skep.server.leader.runtime.TestLeader;
import dev.skep.server.leader.webhook.TlsReceiver;
import dev.skep.server.ops.images.FakeImageResolver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the registry protocol against a server that has a token service, as Docker Hub does. */
class RegistryClientTest {
  private static final RegistryCredentials LOGIN =
      new RegistryCredentials(
          Bytes.utf8(RegistryAuth.of("ann", "hunter2").toHeader(RegistryName.DOCKER_HUB)),
          "a login");

  @TempDir private Path certificates;
  private final List<String> requests = new CopyOnWriteArrayList<>();
  private final Map<String, String> manifests = new ConcurrentHashMap<>();
  private volatile String latest = digest('1');
  private volatile int failure;
  private volatile String redirect = "";
  private volatile Instant now = Instant.EPOCH;
  @AutoClose private final TestLeader leader = new TestLeader();
  private TlsReceiver server;
  private RegistryClient client;
  private ImageName tag;

  @BeforeEach
  void start() {
    server = TlsReceiver.named(0, "127.0.0.1", this::serve);
    tag = ImageName.of(server.address().replace("https://", "") + "/team/app:1");
    client = clientFor(List.of("127.0.0.0/8"));
  }

  private RegistryClient clientFor(List<String> insecureRanges) {
    FakeImageResolver engine = new FakeImageResolver();
    engine.setInsecureRanges(insecureRanges);
    return new RegistryClient(engine, HttpProxySettings.NONE, certificates, () -> now);
  }

  @AfterEach
  void stop() {
    server.close();
  }

  private static String digest(char digit) {
    return "sha256:" + String.valueOf(digit).repeat(64);
  }

  private void serve(HttpExchange exchange) throws IOException {
    String path = exchange.getRequestURI().getPath();
    String authorization = String.valueOf(exchange.getRequestHeaders().getFirst("Authorization"));
    String reference = path.substring(path.lastIndexOf('/') + 1);
    if (path.equals("/token") && authorization.equals("Basic Ym9iOm90aGVy")) {
      respond(exchange, 200, "{\"access_token\": \"limited\"}");
    } else if (authorization.equals("Bearer limited")) {
      respond(exchange, 404, "");
    } else if (authorization.equals("Bearer granted") && !redirect.isEmpty()) {
      exchange.getResponseHeaders().add("Location", redirect);
      respond(exchange, 307, "");
    } else if (path.equals("/token")) {
      boolean valid =
          authorization.equals("Basic YW5uOmh1bnRlcjI=")
              && exchange
                  .getRequestURI()
                  .getQuery()
                  .equals("service=test&scope=repository:team/app:pull");
      respond(exchange, valid ? 200 : 401, "{\"access_token\": \"granted\"}");
    } else if (!authorization.equals("Bearer granted")) {
      String realm = server.address() + "/token";
      exchange
          .getResponseHeaders()
          .add("WWW-Authenticate", "Bearer realm=\"" + realm + "\",service=\"test\"");
      respond(exchange, 401, "a response");
    } else {
      requests.add(exchange.getRequestMethod() + " " + reference);
      exchange.getResponseHeaders().add("Docker-Content-Digest", latest);
      exchange.getResponseHeaders().add("Retry-After", "600");
      respond(exchange, failure == 0 ? 200 : failure, manifests.getOrDefault(reference, "{}"));
    }
  }

  private static void respond(HttpExchange exchange, int status, String body) throws IOException {
    try (exchange) {
      boolean head = exchange.getRequestMethod().equals("HEAD");
      exchange.sendResponseHeaders(status, head ? -1 : 0);
      if (!head) {
        exchange.getResponseBody().write(body.getBytes(UTF_8));
      }
    }
  }

  private String lookUp() throws RuntimeFailure, InterruptedException {
    return client.digest(tag, List.of(LOGIN));
  }

  @Test
  void lookupIsOneHeadRequestWithAToken() throws Exception {
    assertThat(lookUp()).isEqualTo(digest('1'));
    assertThat(requests).containsExactly("HEAD 1");
  }

  @Test
  void nextLoginIsTriedIfTheRegistryHidesTheTagFromOne() throws Exception {
    RegistryCredentials other =
        new RegistryCredentials(
            Bytes.utf8(RegistryAuth.of("bob", "other").toHeader(RegistryName.DOCKER_HUB)),
            "another login");

    assertThat(client.digest(tag, List.of(other, LOGIN))).isEqualTo(digest('1'));
  }

  @Test
  void redirectToAnotherServerHasNoCredentials() throws Exception {
    HttpHandler storage =
        exchange -> {
          requests.add("credentials: " + exchange.getRequestHeaders().getFirst("Authorization"));
          exchange.getResponseHeaders().add("Docker-Content-Digest", latest);
          respond(exchange, 200, "");
        };
    try (TlsReceiver other = TlsReceiver.named(0, "127.0.0.1", storage)) {
      redirect = other.address() + "/manifest";
      lookUp();
    }

    assertThat(requests).containsExactly("credentials: null");
  }

  @Test
  void errorsNameTheRemedyAndQuoteNothing() {
    assertThatThrownBy(() -> client.digest(tag, List.of()))
        .hasMessageContaining("skep registry login")
        .hasMessageNotContaining("a response");
    failure = 404;
    assertThatThrownBy(this::lookUp).hasMessageContaining("does not have the tag");
    stop();
    assertThatThrownBy(this::lookUp)
        .hasMessageContaining("unreachable")
        .hasMessageNotContaining("hunter2");
  }

  @Test
  void registryThatIsNotInsecureNeedsItsCaInTheEnginesDirectory() throws Exception {
    client = clientFor(List.of());
    assertThatThrownBy(this::lookUp).hasMessageContaining("/etc/docker/certs.d/");
    assertThat(requests).isEmpty();

    Path directory = Files.createDirectory(certificates.resolve(tag.registry().host()));
    Files.writeString(directory.resolve("ca.crt"), TlsReceiver.ca());
    assertThat(lookUp()).isEqualTo(digest('1'));
  }

  @Test
  void rateLimitPausesRequestsForTheRequestedTime() throws Exception {
    failure = 429;
    assertThatThrownBy(this::lookUp).hasMessageContaining("limits the rate");
    failure = 0;
    now = now.plusSeconds(599);
    assertThatThrownBy(this::lookUp).hasMessageContaining("limits the rate");
    assertThat(requests).hasSize(1);
    assertThatThrownBy(() -> client.digest(tag, List.of())).hasMessageContaining("denied access");

    now = now.plusSeconds(1);
    assertThat(lookUp()).isEqualTo(digest('1'));
  }

  private void pushIndex(char index, char amd64, char arm64, char attestation) {
    String entry = "{\"digest\": \"%s\", \"platform\": {\"os\": \"%s\", \"architecture\": \"%s\"}}";
    latest = digest(index);
    manifests.put(
        latest,
        "{\"manifests\": [%s, %s, %s]}"
            .formatted(
                entry.formatted(digest(amd64), "linux", "amd64"),
                entry.formatted(digest(arm64), "linux", "arm64"),
                entry.formatted(digest(attestation), "unknown", "unknown")));
  }

  @Test
  void onlyAChangeOfTheNodesImageMakesAServiceOutdated() throws Exception {
    pushIndex('1', 'a', 'b', 'c');
    ServiceSpec spec =
        SpecModifier.applyAll(Samples.spec("web", 1), SpecModifier.image(tag + "@" + latest))
            .withImageUpdate(
                ImageUpdateSpec.every(Duration.ofMinutes(1)).withMode(ImageUpdateSpec.Mode.NOTIFY));
    leader.commit(new Mutation.Put(Samples.cluster()), new Mutation.Put(Samples.node("n")));
    leader.commit(Samples.create(spec));
    TagGroup group = TagGroup.all(leader.access().store().state()).getFirst();
    TagRegistry withLogin =
        new TagRegistry() {
          @Override
          public String digest(ImageName image, List<RegistryCredentials> logins)
              throws RuntimeFailure, InterruptedException {
            return lookUp();
          }

          @Override
          public Map<String, Set<String>> manifests(
              ImageName image, List<RegistryCredentials> logins)
              throws RuntimeFailure, InterruptedException {
            return client.manifests(image, List.of(LOGIN));
          }
        };

    pushIndex('2', 'a', 'd', 'e');
    group = new TagChecker(withLogin).check(leader.access(), group).applyTo(group, now);
    assertThat(group.newDigest()).isEmpty();

    pushIndex('3', 'f', 'd', 'e');
    group = new TagChecker(withLogin).check(leader.access(), group).applyTo(group, now);
    assertThat(group.newDigest()).contains(digest('3'));

    pushIndex('4', 'f', 'd', 'a');
    group =
        new TagChecker(withLogin).check(leader.access(), group).applyTo(group, now.plusSeconds(60));
    assertThat(group.services().getFirst().tagStatus().since())
        .as("the age of a rebuild")
        .isEqualTo(now);
    assertThat(requests).filteredOn(it -> it.startsWith("GET")).hasSize(4).doesNotHaveDuplicates();
  }
}
