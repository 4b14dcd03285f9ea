package dev.skep.manifests.convert;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.Route;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.manifests.ManifestReader;
import dev.skep.manifests.NormalizeResult;
import dev.skep.manifests.ReadOptions;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.TestManifests;
import dev.skep.manifests.input.Inputs;
import dev.skep.manifests.input.Source;
import dev.skep.manifests.support.FeatureCheck;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how {@code x-skep.routes} is read, merged and checked. */
class RoutesTest {
  private static final String USERS = "alice:$2y$05$" + "a".repeat(53) + "\n";
  private static final String SECRETS = "secrets: {users: {file: ./users}}\n";

  /** Returns a file in which the first route starts on line 6. */
  private static String file(String... routes) {
    return "services:\n  web:\n    image: x\n    x-skep:\n      routes:\n"
        + Stream.of(routes).map(it -> "        - " + it + "\n").collect(Collectors.joining());
  }

  private static ReadResult read(String text, Map<String, String> files) {
    return TestManifests.readWith(text, Map.of(), files, FeatureCheck.ENABLED);
  }

  private static ReadResult merge(String first, String second) {
    return ManifestReader.read(
        List.of(new Source("a.yml", first), new Source("b.yml", second)),
        Inputs.none(),
        Inputs.none(),
        new ReadOptions("s", "/w", FeatureCheck.ENABLED));
  }

  private static List<Route> routes(ReadResult result) {
    return TestManifests.stack(result).services().stream()
        .filter(service -> service.name().equals("s_web"))
        .flatMap(service -> service.routes().stream())
        .toList();
  }

  @ParameterizedTest
  @CsvSource({
    "a.test, 80, /",
    "A.Test.:8000, 8000, /",
    "a.test/, 80, /",
    "a.test/Api/, 80, /Api",
    "a.test:81/api/v1, 81, /api/v1",
    "'{host: A.test., path: /api/}', 80, /api"
  })
  void normalizesRoute(String route, int port, String path) {
    assertThat(routes(TestManifests.read(file(route))))
        .containsExactly(Route.of("a.test", port).withPath(path));
  }

  @Test
  void readsAllKeysAndStoresAnEquivalentManifest() {
    String text =
        file(
                """
                {host: a.test, path: /api, port: 9, protocol: grpc, strip_prefix: true, \
                basic_auth: users, allow: [10.0.0.0/8], timeout: 5m, websocket_timeout: 2h, \
                tls_certificate: chain, tls_key: key, idempotent: true, sticky: cookie, \
                hsts: true, compress: true, rate_limit: {requests: 5, period: 1m}, \
                response_headers: {X-Max-Age: 600, Server: '', X-Price: $$5}}\
                """,
                "{host: b.test, redirect: 'https://a.test/', tls: none}")
            + """
            secrets:
              users: {file: ./users}
              chain: {external: true}
              key: {external: true, name: wildcard}
              unused: {external: true}
            """;
    ReadResult result = read(text, Map.of("/w/users", USERS));
    DesiredStack stack = TestManifests.stack(result);

    assertThat(result.problems()).isEmpty();
    assertThat(routes(result))
        .containsExactly(
            Route.of("a.test", 9)
                .withPath("/api")
                .withProtocol(Route.BackendProtocol.GRPC)
                .withStripPrefix(true)
                .withBasicAuth(Route.secret("s_users"))
                .withAllow(List.of("10.0.0.0/8"))
                .withTimeout(Duration.ofMinutes(5))
                .withWebsocketTimeout(Duration.ofHours(2))
                .withTlsCertificate(Route.secret("chain"))
                .withTlsKey(Route.secret("wildcard"))
                .withIdempotent(true)
                .withSticky(Route.Sticky.COOKIE)
                .withHsts(true)
                .withCompress(true)
                .withRateLimit(new Route.RateLimit(5, Duration.ofMinutes(1)))
                .withResponseHeaders(Map.of("X-Max-Age", "600", "Server", "", "X-Price", "$5")),
            Route.of("b.test", 0).withRedirect("https://a.test").withTls(Route.Tls.NONE));
    assertThat(stack.secrets())
        .extracting(secret -> secret.name() + " " + secret.external())
        .containsExactly("chain true", "wildcard true", "s_users false");
    assertThat(stack.services().getFirst().task().container().secrets()).isEmpty();
    assertThat(routes(read(stack.manifest(), Map.of("/w/users", USERS)))).isEqualTo(routes(result));
  }

  @Test
  void interpolatesVariables() {
    String text = file("${H}:${P}", "{host: b.test, path: /b, port: '${P}', strip_prefix: '${S}'}");
    Map<String, String> variables = Map.of("H", "a.test", "P", "81", "S", "true");

    assertThat(routes(TestManifests.readWith(text, variables, Map.of(), FeatureCheck.ENABLED)))
        .containsExactly(
            Route.of("a.test", 81), Route.of("b.test", 81).withPath("/b").withStripPrefix(true));
  }

  @Test
  void printsRoutesInLongSyntax() {
    NormalizeResult result =
        ManifestReader.normalize(
            List.of(new Source("a.yml", file("A.test:81/api/"))),
            Inputs.none(),
            Inputs.none(),
            new ReadOptions("s", "/w", FeatureCheck.ENABLED));

    assertThat(result)
        .isInstanceOfSatisfying(
            NormalizeResult.Accepted.class,
            accepted ->
                assertThat(JsonWriter.compact(accepted.file()))
                    .contains("\"routes\":[{\"host\":\"a.test\",\"path\":\"/api\",\"port\":81}]"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          https://a.test                       | 7:11 a route must not start with a scheme
          a.test:http                          | 7:11 a route must have the form HOST[:PORT][/PATH]
          a.test:80:8000                       | 7:11 a route must have the form HOST[:PORT][/PATH]
          a.test: 8000                         | remove the space after the colon
          a_b.test                             | 7:11 invalid route host 'a_b.test'
          '*.test'                             | 7:11 invalid wildcard host
          a.test:70000                         | 7:11 a route needs the 'port'
          OK.test:81                           | 7:11 the service already has a route for ok.test, on line 6
          {host: 'a.test:8000'}                | 7:18 a route's 'host' must contain only the DNS name; move the port to 'port:'
          {host: a.test/api}                   | move the path to 'path:'
          {host: 'a.test:8000/api'}            | move the port to 'port:' and the path to 'path:'
          {path: /a}                           | is missing the required key 'host'
          {host: a.test, strip_prefx: true}    | 7:26 unknown key 'strip_prefx'
          {host: a.test, path: api}            | 7:32 invalid route path 'api'
          {host: a.test, port: 0}              | 7:32 a route needs the 'port'
          {host: a.test, strip_prefix: true}   | 7:40 'strip_prefix' requires
          {host: a.test, redirect: b.test}     | 7:36 invalid redirect
          {host: a.test, allow: ['::1', x]}    | 7:41 invalid address 'x'
          {host: a.test, allow: 10.0.0.0/8}    | put the value in square brackets
          {host: a.test, timeout: 5}           | use 5s for seconds
          {host: a, websocket_timeout: 25h}    | 7:40 a route's 'websocket_timeout'
          {host: a.test, sticky: true}         | not 'true'; use address if clients keep no cookies
          {host: a, hsts: true, tls: none}     | 7:27 'hsts' requires HTTPS
          {host: a, rate_limit: {requests: 0}} | 7:44 a rate limit's 'requests' must be between 1
          {host: a, rate_limit: {period: 1s}}  | is missing the required key 'requests'
          {host: a, rate_limit: {requests: 1, period: 2h}}  | 7:55 a rate limit's 'period'
          {host: a, response_headers: {A: "x\\n  log x"}}    | the header A must be one line
          {host: a, response_headers: {"A b": x}}           | invalid header name 'A b'
          {host: a, response_headers: {Content-Length: 1}}  | cannot set the header Content-Length
          {host: a, response_headers: {A: x, a: y}}         | the header a is set twice
          {host: a.test, tls: off}             | not 'off'; omit the key for HTTPS, or use 'tls: none'
          {host: a.test, tls: false}           | not 'false'; omit the key for HTTPS
          {host: a.test, tls: true}            | not 'true'; omit the key for HTTPS
          {host: a.test, tls_key: key}         | 7:35 'tls_certificate' and 'tls_key' must be set together
          {host: a.test, basic_auth: kye}      | 7:38 secret 'kye' is not declared
          {host: a.test, basic_auth: ''}       | 7:38 secret '' is not declared
          {host: ok.test, path: /a, tls: none} | 7:11 all routes for ok.test must have the same 'tls'
          """)
  void reportsInvalidRouteAtItsPosition(String route, String error) {
    String text = file("ok.test", route) + "secrets: {key: {external: true}}\n";

    assertThat(TestManifests.errors(TestManifests.read(text)))
        .singleElement()
        .asString()
        .startsWith("7:")
        .contains(error);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          x-skep: {routes: a.test}                               | put the value in square brackets
          routes: [a.test]                                       | move it under 'x-skep'
          x-skep: {routes: [a.test]}, deploy: {mode: global-job} | not to jobs
          x-skep: {routes: [a.test]}, network_mode: host         | on network host
          """)
  void rejectsInvalidService(String keys, String error) {
    assertThat(TestManifests.errors(TestManifests.read("services:\n  a: {image: x, " + keys + "}")))
        .singleElement()
        .asString()
        .startsWith("2:")
        .contains(error);
  }

  @Test
  void rejectsConflictsBetweenServices() {
    String text =
        file("a.test", "b.test")
            + "  api:\n    image: x\n    x-skep:\n      routes:\n        - a.test:81\n"
            + "        - {host: b.test, path: /api, tls: none}\n        - a.test/api\n";

    assertThat(TestManifests.errors(TestManifests.read(text)))
        .satisfiesExactly(
            error ->
                assertThat(error)
                    .startsWith("12:11 route a.test is already used by 'web' on line 6"),
            error -> assertThat(error).startsWith("13:11").contains("as that of 'web' on line 7"));
  }

  @Test
  void warnsIfRouteUsesThePublishedPort() {
    String text = file("a.test:8080", "b.test", "c.test:81") + "    ports: ['8080:80', '81:81']\n";

    assertThat(TestManifests.warnings(TestManifests.read(text)))
        .singleElement()
        .asString()
        .startsWith("6:11 8080 is a published port")
        .endsWith("did you mean 80?");
  }

  @Test
  void checksPasswordFileUnlessItIsEncrypted() {
    String text = file("{host: a.test, basic_auth: users}") + SECRETS;

    assertThat(TestManifests.errors(read(text, Map.of("/w/users", USERS + "bob:hunter2"))))
        .singleElement()
        .asString()
        .startsWith("6:38 the 'basic_auth' secret is not a valid password file: line 2")
        .doesNotContain("hunter2", "bob");
    assertThat(read(text, Map.of("/w/users", "age-encryption.org/v1\n")).problems()).isEmpty();
  }

  @Test
  void reportsMissingFileOfSecretThatOnlyARouteUses() {
    ReadResult result = read(file("{host: a.test, basic_auth: users}") + SECRETS, Map.of());

    assertThat(result.problems()).hasSize(1);
    assertThat(TestManifests.errors(result).getFirst()).startsWith("7:").contains("/w/users");
  }

  @Test
  void laterFileReplacesRouteWithSameHostAndPath() {
    assertThat(routes(merge(file("a.test", "a.test/api"), file("A.test:81/", "b.test"))))
        .containsExactly(
            Route.of("a.test", 80).withPath("/api"),
            Route.of("a.test", 81),
            Route.of("b.test", 80));
  }

  @Test
  void laterRouteKeepsTheRestrictionsThatItDoesNotSet() {
    String restricted = file("{host: a.test, allow: [10.0.0.0/8], idempotent: true}");

    assertThat(routes(merge(restricted, file("a.test:81"))))
        .containsExactly(Route.of("a.test", 81).withAllow(List.of("10.0.0.0/8")));
    assertThat(routes(merge(restricted, file("{host: a.test, allow: [10.1.0.0/16]}"))))
        .containsExactly(Route.of("a.test", 80).withAllow(List.of("10.1.0.0/16")));
    assertThat(routes(merge(restricted, "services: {web: {x-skep: {routes: !override [a.test]}}}")))
        .containsExactly(Route.of("a.test", 80));
  }

  @Test
  void resetAndOverrideTagsDiscardEarlierRoutes() {
    String later = "services: {web: {x-skep: {routes: %s}}}";

    assertThat(routes(merge(file("a.test"), later.replace("%s", "!reset []")))).isEmpty();
    assertThat(routes(merge(file("a.test"), later.replace("%s", "!override [b.test]"))))
        .containsExactly(Route.of("b.test", 80));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "services: {web: {extends: {file: a.yml, service: web}, x-skep: {routes: ['b.test:81']}}}",
        "include: [{path: [a.yml, b.yml]}]"
      })
  void mergesRoutesOfExtendedOrIncludedFile(String text) {
    Map<String, String> files =
        Map.of("/w/a.yml", file("a.test", "b.test"), "/w/b.yml", file("b.test:81"));

    assertThat(routes(read(text, files)))
        .containsExactly(Route.of("a.test", 80), Route.of("b.test", 81));
  }

  @ParameterizedTest
  @CsvSource({"!reset [], 0", "!override [b.test], 1"})
  void tagsDiscardRoutesOfExtendedService(String value, int count) {
    String text =
        """
        services:
          base: {image: x, x-skep: {routes: [a.test]}}
          web: {extends: base, x-skep: {routes: %s}}
        """
            .formatted(value);

    assertThat(routes(TestManifests.read(text))).hasSize(count);
  }

  @Test
  void preStartJobsHaveNoRoutes() {
    String text = file("a.test") + "    pre_start: [{command: migrate}]\n";

    assertThat(TestManifests.stack(TestManifests.read(text)).services())
        .extracting(service -> service.routes().size())
        .containsExactly(1, 0);
  }
}
