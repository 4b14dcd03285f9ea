package dev.skep.server.access;

import static dev.skep.server.access.AccessFixture.SHOP_DEPLOYER;
import static dev.skep.server.access.AccessFixture.files;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.intent.ManifestKind;
import dev.skep.api.model.Access;
import dev.skep.api.model.Access.Grant;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.rest.AuditRecord;
import dev.skep.cli.command.list.ManifestExporter;
import dev.skep.server.access.AccessFixture.Response;
import io.vertx.core.MultiMap;
import io.vertx.core.Promise;
import io.vertx.core.http.HttpMethod;
import io.vertx.ext.web.Route;
import io.vertx.ext.web.Router;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Calls every route in {@code routes.txt} with every role and with none. All confidential values in
 * the cluster contain a canary, which must not reach a client outside the stack.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RouteAccessTest {
  private static final String CANARY = "canary";

  /** Matches a canary value, but not the field of a task that has the same name. */
  private static final String CANARY_VALUE = CANARY + "(?!\":)";

  private static final Access OTHER_DEPLOYER = Access.deployer(List.of("other"), Grant.values());
  private static final List<String> ROLES =
      List.of("anyone", "viewer", "any-deployer", "deployer", "admin");

  private static final String STACK =
      """
      name: shop
      services:
        web:
          image: web:1
          environment: {PASSWORD: canary-%s}
          entrypoint: [run, canary-entrypoint]
          command: [--password, $SECRET]
          healthcheck: {test: check canary-health}
          post_start: [{command: canary-start}]
          pre_stop: [{command: stop, environment: {KEY: canary-stop}}]
          logging: {options: {tag: canary-log}}
          deploy: {update_config: {monitor: 1ms}}
          secrets: [key]
          configs: [settings]
          volumes: ["data:/data"]
          x-skep:
            backup: {command: dump canary-backup}
            readiness: {test: canary-ready}
            routes: [{host: shop.test, tls: none}]
      jobs:
        report: {image: report:1, triggers: {manual: true}}
      volumes: {data: {}}
      secrets: {key: {environment: SECRET}}
      configs: {settings: {content: canary-config}}
      """;

  private static final String BILLING =
      """
      services:
        web: {image: web:1, volumes: ["share:/share"]}
      volumes:
        share: {driver_opts: {type: cifs, device: //nas/share, o: "addr=nas,creds=canary-mount"}}
      """;

  private static final String HOOKS =
      """
      apiVersion: skep.dev/v1
      kind: Notification
      metadata: {name: chat}
      spec:
        url: https://127.0.0.1:1/canary-url
        headers: {Authorization: canary-header}
        body: {key: canary-body}
        heartbeat: {url: "https://127.0.0.1:1/canary-url"}
      ---
      apiVersion: skep.dev/v1
      kind: Notification
      metadata: {name: mail}
      spec:
        email: {host: 127.0.0.1, username: canary-user, password: canary-name, from: a@b, to: [canary-to@b]}
      ---
      apiVersion: skep.dev/v1
      kind: FloatingAddress
      metadata: {name: front}
      spec:
        onMove: {image: 'dns:1', command: canary-command, environment: {KEY: canary-env}}
      ---
      apiVersion: skep.dev/v1
      kind: IdentityProvider
      metadata: {name: company}
      spec:
        issuer: https://127.0.0.1:1
        clientId: skep
        rules: [{name: staff, claims: {groups: staff}, role: viewer}]
      ---
      apiVersion: skep.dev/v1
      kind: Policy
      metadata: {name: no-environment}
      spec:
        enforce: warn
        message: use secrets
        schema: {properties: {environment: {additionalProperties: {maxLength: 1, pattern: "^a$"}}}}
      ---
      apiVersion: skep.dev/v1
      kind: GitSource
      metadata: {name: prod}
      spec: {url: "https://127.0.0.1:1/prod.git"}
      ---
      apiVersion: skep.dev/v1
      kind: Backup
      metadata: {name: nightly}
      spec: {repository: {url: /backups, secrets: {password: missing}}, volumes: [shop_other]}
      """;

  private AccessFixture cluster;
  private int updates;
  private boolean changed = true;

  /** A row of the table. */
  record Row(String role, String route, String target, String body) {
    boolean allows(String candidate) {
      return ROLES.indexOf(candidate) >= ROLES.indexOf(role);
    }

    @Override
    public String toString() {
      return route;
    }
  }

  @BeforeAll
  void start(@TempDir Path directory) {
    cluster = new AccessFixture(directory);
    cluster.apply("billing", BILLING);
    cluster.apply("gone", STACK.formatted("gone").replace("name: shop", ""));
    cluster.require(Access.ADMIN, "DELETE /skep/v1/stacks/gone", "");
    cluster.require(Access.ADMIN, "POST /skep/v1/sets/hooks", files(HOOKS, false));
  }

  @AfterAll
  void stop() {
    cluster.close();
  }

  /** Restores the objects that the rows refer to, with an earlier revision to roll back to. */
  private String restore() {
    if (changed) {
      cluster.apply("shop", STACK.formatted(updates++));
      cluster.apply("shop", STACK.formatted(updates++));
      String spare =
          """
          {"name":"shop-tools_spare","content":"%s",\
          "labels":{"com.docker.stack.namespace":"shop-tools"}}\
          """;
      for (String kind : List.of("networks", "secrets", "configs")) {
        String content = kind.equals("networks") ? "" : "YQ==";
        cluster.send(Access.ADMIN, "POST /skep/v1/" + kind, spare.formatted(content));
      }
      changed = false;
    }
    return cluster.awaitTask("shop_web");
  }

  static List<Row> rows() throws IOException {
    try (InputStream table = RouteAccessTest.class.getResourceAsStream("routes.txt")) {
      return new String(Objects.requireNonNull(table).readAllBytes(), UTF_8)
          .lines()
          .filter(line -> !line.isBlank() && !line.startsWith("#"))
          .map(line -> (line + "||").split("\\s*\\|\\s*", -1))
          .map(columns -> {
            String[] words = columns[0].split(" +");
            assertThat(ROLES).contains(words[0]);
            return new Row(words[0], words[1] + " " + words[2], columns[1], columns[2]);
          })
          .toList();
    }
  }

  @Test
  void everyRouteHasARow() throws IOException {
    List<String> routes = routesOf(cluster.router, "").toList();

    assertThat(routes).contains("GET /skep/v1/stacks/{name}", "POST /services/{ref}/update");
    assertThat(routes.stream().distinct())
        .as("add each missing route to routes.txt")
        .isSubsetOf(rows().stream().map(Row::route).toList());
  }

  /** Lists the routes of the router itself, so that it does not matter how they were added. */
  private static Stream<String> routesOf(Router router, String prefix) {
    return router.getRoutes().stream()
        .filter(route -> route.getName() != null)
        .flatMap(route ->
            route.getSubRouter() == null
                ? Objects.requireNonNullElse(route.methods(), Set.of(HttpMethod.GET)).stream()
                    .map(method -> method + " " + prefix + pathOf(route))
                : routesOf(route.getSubRouter(), route.getPath().replaceFirst("/$", "")));
  }

  private static String pathOf(Route route) {
    return route
        .getName()
        .replace("(?:/v[0-9.]+)?", "")
        .replaceFirst("/\\?$", "")
        .replaceAll("\\(\\?<(\\w+)>(?:[^()]|\\([^()]*\\))*\\)", "{$1}")
        .replaceAll(":(\\w+)", "{$1}");
  }

  @ParameterizedTest
  @MethodSource("rows")
  void routeAdmitsExactlyItsRoles(Row row) {
    String[] target = row.target().replace("$TASK", restore()).split("(?=\\?)", 2);
    String parameter = target[0].startsWith("?") ? "" : target[0];
    String request =
        row.route()
                .replaceFirst("\\{\\w+}", parameter.isEmpty() ? "x" : parameter)
                .replaceAll("\\{\\w+}", "x")
            + row.target().replaceFirst("^[^?]*", "");
    String body = row.body().replace("$STACK", files(STACK.formatted("row"), false));

    checkOutsider(Access.NONE, row.allows("anyone"), request, body);
    checkOutsider(Access.VIEWER, row.allows("viewer"), request, body);
    checkOutsider(OTHER_DEPLOYER, row.allows("any-deployer"), request, body);
    changed = row.role().equals("deployer") && !row.target().contains("$TASK");
    check(SHOP_DEPLOYER, row.allows("deployer"), request, body);
    check(Access.ADMIN, true, request, body);
  }

  private void checkOutsider(Access as, boolean allowed, String request, String body) {
    // Base64 aligns with the canary, because it is at the start of each secret and config.
    assertThat(check(as, allowed, request, body))
        .as("%s for %s", request, as)
        .doesNotContainPattern(CANARY_VALUE)
        .doesNotContain(Base64.getEncoder().encodeToString(CANARY.getBytes(UTF_8)), "SWMTKN");
  }

  /** Checks that a denial or a write was recorded. The cluster port records anonymous clients. */
  private void checkAudit(Access as, String request, Response response, int skip) {
    List<AuditRecord> records = cluster.auditRecords().stream().skip(skip).toList();
    assertThat(records.toString()).doesNotContain(CANARY);
    if (response.status() == 403 && !as.equals(Access.NONE)) {
      assertThat(records).as(request).extracting(AuditRecord::outcome).contains(AuditRecord.DENIED);
    } else if (response.status() != 403
        && !request.matches("(GET|HEAD) .*|POST /skep/v1/.*/exec/x/(start|resize)")
        // These continue a one-off task, whose creation was recorded.
        && !request.matches("POST /skep/v1/(services/.*/renew|tasks/.*/process/resize)")
        // Managers send these periodically, and neither changes an image.
        && !request.matches("POST /skep/v1/node/images/(query|maintain)")) {
      assertThat(records).as("the audit records of %s", request).isNotEmpty();
    }
  }

  private String check(Access as, boolean allowed, String request, String body) {
    int recorded = cluster.auditRecords().size();
    Response response = cluster.send(as, request, body);
    checkAudit(as, request, response, recorded);
    assertThat(response.status() != 401 && response.status() != 403)
        .as("whether %s is allowed for %s: %s", request, as, response)
        .isEqualTo(allowed);
    return response.body();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/services",
        "/services/shop_web",
        "/tasks",
        "/skep/v1/services/shop_web",
        "/skep/v1/stacks/shop"
      })
  void deployerSeesTheValuesOfItsOwnStackOnly(String path) {
    restore();

    // The order also checks that a cached response is not sent to a client with other rights.
    assertThat(cluster.require(Access.ADMIN, "GET " + path, "")).contains("canary-entrypoint");
    assertThat(cluster.require(Access.VIEWER, "GET " + path, "")).doesNotContain(CANARY);
    assertThat(cluster.require(SHOP_DEPLOYER, "GET " + path, ""))
        .contains("canary-entrypoint")
        .doesNotContain("canary-mount");
  }

  @Test
  void exportOfAViewerHasNoConfidentialValues() {
    restore();

    assertThat(export(Access.ADMIN)).contains(CANARY).doesNotContain("not allowed");
    assertThat(export(Access.VIEWER))
        .doesNotContain(CANARY)
        .contains("url: \"(hidden)\"")
        .containsPattern("not allowed to read it.\\n.*\\nkind: Stack");
  }

  private String export(Access access) {
    return new ManifestExporter(
            path -> JsonReader.read(cluster.require(access, "GET /skep/v1" + path, "")))
        .exportAll(List.of(ManifestKind.values()));
  }

  @Test
  void healthCheckOutputIsHiddenBecauseItCanQuoteTheCommand() {
    String request = "GET /skep/v1/tasks/" + restore() + "/failure";

    assertThat(cluster.require(SHOP_DEPLOYER, request, "")).contains("canary-output");
    assertThat(cluster.require(Access.VIEWER, request, ""))
        .contains("(hidden)")
        .doesNotContain(CANARY);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "containers/%s/json",
        "images/%s/json",
        "networks/%s",
        "volumes/%s",
        "plugins/%s/json"
      })
  void dockerInspectFindsAClusterObjectBecauseTheOtherTypesAreNotFound(String path) {
    for (String ref : List.of(restore().substring(0, 12), "shop_web", "node-2", "shop_settings")) {
      assertThat(cluster.send(Access.VIEWER, "GET /v1.44/" + path.formatted(ref), "").status())
          .as(ref)
          .isEqualTo(404);
    }
  }

  @Test
  void nodeErrorWithoutAJsonBodyIsReportedWithItsStatus() {
    Response response =
        cluster.send(Access.VIEWER, "GET /skep/v1/tasks/" + restore() + "/usage", "");

    assertThat(response.status()).isEqualTo(503);
    assertThat(response.body()).contains("the node responded with HTTP status 502");
  }

  @Test
  void viewerListsVolumesWithoutTheEngine() {
    cluster.reportVolumes("one", "two");
    Awaitility.await()
        .until(() -> cluster.send(Access.VIEWER, "GET /volumes/one", "").status() == 200);
    String filtered =
        "GET /v1.44/volumes?filters=" + URLEncoder.encode("{\"name\":[\"tw\"]}", UTF_8);

    assertThat(cluster.require(Access.VIEWER, filtered, ""))
        .isEqualToIgnoringWhitespace(
            "{\"Volumes\":[{\"Name\":\"two\",\"Driver\":\"local\",\"Scope\":\"local\"}]}");
    assertThat(cluster.require(Access.VIEWER, "GET /volumes/one", "")).contains("\"one\"");
  }

  @Test
  void viewerSeesTheNamesOfVariables() {
    restore();

    assertThat(cluster.require(Access.VIEWER, "GET /services/shop_web", ""))
        .contains("\"PASSWORD=(hidden)\"");
  }

  @ParameterizedTest
  @ValueSource(strings = {"false", "true"})
  void watchRevealsNoValues(String objects) {
    long start = cluster.state().revision().value();
    changed = true;
    restore();
    cluster.apply("last-" + objects, "services: {web: {image: 'web:1'}}");

    Response watch =
        cluster.send(
            Access.VIEWER,
            "GET /skep/v1/watch?after=" + start + "&objects=" + objects,
            Map.of(),
            "",
            response -> {
              Promise<String> done = Promise.promise();
              StringBuilder text = new StringBuilder();
              response.exceptionHandler(done::tryFail);
              response.handler(chunk -> {
                if (text.append(chunk).indexOf("last-" + objects) >= 0) {
                  done.tryComplete(text.toString());
                  response.request().reset();
                }
              });
              return done.future();
            });

    assertThat(watch.body()).contains("shop_web").doesNotContainPattern(CANARY_VALUE);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/services/shop_web/logs?stdout=1&details=1&since=%1$s",
        "/skep/v1/logs?service=shop_web&details=true&since=%2$s"
      })
  void logDetailsAreForAdministratorsBecauseTheyCanContainEnvironmentValues(String uri)
      throws InterruptedException {
    restore();

    for (Access as : List.of(Access.VIEWER, Access.ADMIN)) {
      // The time identifies the engine requests that belong to this request.
      Instant since = Instant.ofEpochSecond(1_000_000_000 + updates++);
      String get = "GET " + uri.formatted(since.getEpochSecond(), since);
      cluster.send(as, get, Map.of(), "", response -> response.body().map(""));
      String request;
      do {
        request = Objects.requireNonNull(cluster.logRequests.poll(30, TimeUnit.SECONDS));
      } while (!request.contains("since=" + since.getEpochSecond()));
      assertThat(request.contains("details")).as("%s: %s", as, request).isEqualTo(as.isAdmin());
    }
  }

  @Test
  void failedExecStartLeavesNoConnectionToTheOtherNode() {
    String task = restore();
    cluster.relayed.clear();

    // The other node trusts the relayed connection, so it must not serve a second request on it.
    String received =
        cluster.sendTwoRaw(
            "POST /skep/v1/tasks/%s/exec/x/start HTTP/1.1\r\nHost: a\r\n".formatted(task)
                + "Connection: Upgrade\r\nUpgrade: tcp\r\nContent-Length: 0\r\n\r\n",
            "GET /skep/v1/info HTTP/1.1\r\nHost: a\r\n\r\n");

    assertThat(received).containsOnlyOnce("HTTP/1.1 502");
    assertThat(cluster.relayed).hasSize(1);
  }

  @Test
  void relayForwardsNeitherCredentialsNorAnotherProtocol() throws InterruptedException {
    String task = restore();
    cluster.relayed.clear();

    cluster.send(
        SHOP_DEPLOYER,
        "POST /skep/v1/tasks/" + task + "/exec/x/start",
        Map.of("Cookie", "a=b", "Upgrade", "h2c", "Connection", "Content-Length"),
        "{}",
        response -> response.body().map(""));

    MultiMap headers = Objects.requireNonNull(cluster.relayed.poll(30, TimeUnit.SECONDS));
    assertThat(headers.get("Authorization")).isNull();
    assertThat(headers.get("Cookie")).isNull();
    assertThat(headers.get("Upgrade")).isEqualTo("tcp");
    assertThat(headers.get("Content-Length")).isEqualTo("2");
  }
}
