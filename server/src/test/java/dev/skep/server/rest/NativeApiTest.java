package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Task;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ApplyRequest;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.api.wire.rest.ProgressView;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.client.EventStream;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.http.UnixListener;
import dev.skep.server.httpclient.BufferedResponse;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NativeApiTest {
  private static final String WEB =
      "version: \"3.8\"\nservices: {web: {image: web:1, secrets: [key]}}\n"
          + "secrets: {key: {file: /etc/key}}\n";

  private static final String CURL_TYPE = "application/x-www-form-urlencoded";

  @TempDir private Path files;
  private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));

  /** A field, because Vert.x closes a client that is garbage-collected. */
  private final HttpClientAgent client = vertx.createHttpClient();

  private final InMemoryManager manager = new InMemoryManager();
  private DaemonClient daemon = new DaemonClient(Path.of("/"));

  @BeforeEach
  void start() {
    Path socket = files.resolve("skep.sock");
    UnixListener.listen(vertx, socket, new NativeApi(vertx, manager.operations(vertx)).router())
        .await();
    daemon = new DaemonClient(socket);
  }

  @AfterEach
  void stop() {
    vertx.close().await();
    manager.close();
  }

  private record Response(int status, String revision, Tree body) {}

  private Response send(HttpMethod method, String path, String body) {
    return send(method, path, "application/json", body);
  }

  private Response send(HttpMethod method, String path, String contentType, String body) {
    RequestOptions options =
        new RequestOptions()
            .putHeader("Content-Type", contentType)
            .setServer(SocketAddress.domainSocketAddress(files.resolve("skep.sock").toString()))
            .setHost("skepd")
            .setMethod(method)
            .setURI(path);
    return BufferedResponse.send(vertx, client, options, Buffer.buffer(body))
        .map(reply ->
            new Response(
                reply.status(),
                String.valueOf(reply.headers().get(NativeApi.REVISION_HEADER)),
                JsonReader.read(reply.body().toString())))
        .await();
  }

  private void init() {
    manager.init(InitRequest.defaults()).toCompletableFuture().join();
  }

  private ChangeReport apply(String name, boolean dryRun, String secret) {
    String content = Base64.getEncoder().encodeToString(secret.getBytes(StandardCharsets.UTF_8));
    return daemon.post(
        "/stacks/" + name,
        new ApplyRequest(
            List.of(new ApplyRequest.File("stack.yml", WEB, "", true)),
            "/",
            "",
            Map.of(),
            List.of(new ApplyRequest.ReferencedFile("/etc/key", content)),
            dryRun,
            false,
            false,
            false,
            false,
            List.of(),
            List.of(),
            "",
            "",
            List.of(),
            Map.of(),
            0,
            List.of()),
        ChangeReport.class);
  }

  private DaemonException catchError(Runnable request) {
    return Assertions.catchThrowableOfType(DaemonException.class, request::run);
  }

  @Test
  void responseIncludesRevisionHeader() {
    init();
    manager.settledRevision();
    Response response = send(HttpMethod.GET, "/skep/v1/nodes?fresh=true", "");
    assertThat(response.status()).isEqualTo(200);
    assertThat(response.revision()).isEqualTo(manager.store().state().revision().toString());
    assertThat(response.body().items()).hasSize(2);
  }

  @Test
  void returns404ForUnknownRoute() {
    Response response = send(HttpMethod.PUT, "/skep/v1/nodes", "");
    assertThat(response.status()).isEqualTo(404);
    assertThat(response.body().at("code").text()).isEqualTo(ErrorResponse.NO_SUCH_ROUTE);
    assertThat(response.body().at("message").text()).isEqualTo("no such route: PUT /skep/v1/nodes");
  }

  @Test
  void returns400ForMalformedBody() {
    init();
    Response response =
        send(HttpMethod.POST, "/skep/v1/services/x/scale", "{\"replicas\":\"many\"}");
    assertThat(response.status()).isEqualTo(400);
    assertThat(response.body().at("code").text()).isEqualTo(ErrorResponse.INVALID);
    assertThat(send(HttpMethod.POST, "/skep/v1/stacks/x", "[]").status()).isEqualTo(400);
    assertThat(send(HttpMethod.POST, "/skep/v1/stacks/x", "{}").status()).isEqualTo(400);
  }

  @Test
  void emptyBodyNeverCausesInternalError() {
    init();
    for (ApiRoute route : NativeApi.routes()) {
      if (route.makesChanges()) {
        String path = NativeApi.PREFIX + route.path().replaceAll("\\{\\w+}", "x");
        for (String body : List.of("{}", "null")) {
          assertThat(send(route.method(), path, body).body().at("code").text())
              .as("%s %s %s", route.method(), path, body)
              .isNotEqualTo(ErrorResponse.INTERNAL);
        }
      }
    }
  }

  @Test
  void optionThatTheRouteWouldIgnoreIsRejected() {
    init();
    apply("shop", false, "a");
    manager.settledRevision();
    var revision = manager.store().state().revision();

    for (ApiRoute route : NativeApi.routes()) {
      if (!route.makesChanges()) {
        continue;
      }
      String path = NativeApi.PREFIX + route.path().replaceAll("\\{\\w+}", "shop");
      List<Response> responses = new ArrayList<>();
      for (String query :
          List.of(
              "dryRun",
              "dryRun=All",
              "dryRun=false&dryRun=true",
              "dry-run=true",
              "force=true?dryRun=true",
              "dryRun%5B%5D=true",
              "preview=true",
              "preview",
              "force=1",
              "force=false&".repeat(101))) {
        responses.add(send(route.method(), path + "?" + query, "{}"));
      }
      if (route instanceof ApiRoute.Command command) {
        for (String body :
            List.of(
                "{\"a\": [{}], \"dry_run\": 1}",
                "{\"dryRun\": \"\"}",
                "{\"dryRun\": true, \"dryRun\": false}")) {
          responses.add(send(route.method(), path, body));
        }
        for (String type :
            List.of("multipart/form-data; boundary=x", CURL_TYPE, "text/plain; charset=x")) {
          assertThat(send(route.method(), path, type, "dryRun=true").body().at("message").text())
              .as("%s %s", route.method(), path)
              .containsAnyOf("invalid JSON", "unknown charset");
        }
        if (command.dryRun() != DryRunOption.QUERY) {
          responses.add(send(route.method(), path + "?dryRun=true", "{}"));
        }
        if (command.dryRun() != DryRunOption.BODY) {
          responses.add(send(route.method(), path, "{\"dryRun\": true}"));
        }
      }
      assertThat(responses)
          .as("%s %s", route.method(), path)
          .allSatisfy(response -> {
            assertThat(response.status()).isEqualTo(400);
            assertThat(response.body().at("message").text()).startsWith("nothing was changed");
          });
    }
    assertThat(manager.store().state().revision()).isEqualTo(revision);

    String removal = "/skep/v1/stacks/shop?dryRun=false&later=false&Purge=TRUE&ignoreBudget=true";
    String turnedOff = "{\"dryRun\": false, \"dry_run\": null}";
    assertThat(send(HttpMethod.DELETE, removal, turnedOff).status()).isEqualTo(200);
  }

  @Test
  void requestThatWouldBeMisreadIsRejected() {
    init();
    apply("shop", false, "a");
    var revision = manager.settledRevision();

    String scale = "/services/shop_web/scale";
    assertRejected(scale, "", "replicas is required");
    assertRejected(scale, "{\"replicas\": null}", "replicas is required");
    assertRejected(scale, "{\"replicas\": 2, \"max\": 5}", "at max: unknown field");
    assertRejected(scale + "?force=%zz", "{\"replicas\": 2}", "malformed URL");
    assertRejected("/stacks/%zz", "", "malformed URL");
    assertThat(send(HttpMethod.GET, "/skep/v1/nodes?fresh=%", "").status()).isEqualTo(400);
    assertRejected("/stacks/shop/rollback", "{\"revision\": 1}", "the fields are to, dryRun");
    assertRejected("/services/shop_web/rollback", "{\"to\": 1}", "expected no fields");
    assertRejected("/tokens", "{\"ttl\": 60, \"name\": \"a\", \"role\": \"viewer\"}", "at ttl");
    assertRejected("/stacks/shop", "{\"files\": [{\"tags\": [0]}]}", "at files[0].tags");
    assertThat(manager.settledRevision()).isEqualTo(revision);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "PUT | /backup?test=1 | use either test=true or test=false",
        "PUT | /backup?test | use either test=true or test=false",
        "DELETE | /volumes/a?nodes=b&force=true | 'nodes'; this route accepts abandonVolume, all, force,",
        "DELETE | /volumes/a?node=b&node=c | specify the query parameter 'node' only once",
        "POST | /stacks/shop?test=true | unknown query parameter 'test'",
        "POST | /stacks/shop?dryRun=true | \"dryRun\": true in the request body",
      })
  void queryParameterThatWouldBeMisreadIsExplained(String method, String path, String message) {
    Response response = send(HttpMethod.valueOf(method), NativeApi.PREFIX + path, "");

    assertThat(response.status()).isEqualTo(400);
    assertThat(response.body().at("message").text()).contains(message);
  }

  @Test
  void readIgnoresUnknownQueryParameters() {
    init();

    assertThat(send(HttpMethod.GET, "/skep/v1/node/audit?_=17", "").status()).isEqualTo(200);
  }

  private void assertRejected(String path, String body, String message) {
    Response response = send(HttpMethod.POST, NativeApi.PREFIX + path, body);
    assertThat(response.status()).as("%s %s", path, body).isEqualTo(400);
    assertThat(response.body().at("message").text()).contains(message);
  }

  @Test
  void newerClientMaySendEmptyFields() {
    init();
    apply("shop", false, "a");
    String body =
        """
        {"a": null, "b": false, "c": [], "replicas": 2, "d": 0, "e": "", "f": {}, "g": 0.0}
        """;

    assertThat(send(HttpMethod.POST, "/skep/v1/services/shop_web/scale", body).status())
        .isEqualTo(200);
  }

  @Test
  void bodyWithTheDefaultTypeOfCurlIsReadAsJson() {
    init();
    String body =
        "{\"name\": \"a\", \"labels\": {\"use\": \"=100%%\"}, \"content\": \"%s\"}"
            .formatted("YWFh".repeat(10_000));

    assertThat(send(HttpMethod.POST, "/skep/v1/configs", CURL_TYPE, body).status()).isEqualTo(200);
  }

  @Test
  void appliesABodyOfTheMaximumSize() {
    init();
    String request =
        "{\"directory\": \"/\", \"files\": [{\"name\": \"a.yml\", \"named\": true, \"text\": \"services: {a: {image: a}}\"}]}";
    long limit = Math.min(32 << 20, Runtime.getRuntime().maxMemory() / 16);
    String body = " ".repeat((int) limit - request.length()) + request;

    Response accepted = send(HttpMethod.POST, "/skep/v1/stacks/x", body);
    assertThat(accepted.status()).as("%s", accepted).isEqualTo(200);
    assertThat(send(HttpMethod.POST, "/skep/v1/stacks/x", body + " ").status()).isEqualTo(413);
  }

  @Test
  void auditQueryCanAskForTenThousandRecords() {
    init();
    assertThat(send(HttpMethod.GET, "/skep/v1/node/audit?limit=10000", "").status()).isEqualTo(200);
    assertThat(send(HttpMethod.GET, "/skep/v1/node/audit?limit=10001", "").status()).isEqualTo(400);
  }

  @Test
  void returns413ForOversizedBody() {
    init();
    String large = "{\"x\":\"" + "y".repeat((int) NativeApi.MAX_BODY_BYTES) + "\"}";
    Response response = send(HttpMethod.POST, "/skep/v1/services/x/scale", large);
    assertThat(response.status()).isEqualTo(413);
    assertThat(response.body().at("code").text()).isEqualTo(ErrorResponse.TOO_LARGE);
    assertThat(send(HttpMethod.POST, "/skep/v1/stacks/x", large).status())
        .as("stack requests have a higher size limit")
        .isEqualTo(400);
  }

  @Test
  void rejectsInvalidManifestWithSourcePositions() {
    init();
    DaemonException error =
        catchError(() ->
            daemon.post(
                "/stacks/x",
                new ApplyRequest(
                    List.of(new ApplyRequest.File("a.yml", "services:\n  web: 3\n", "", true)),
                    "/",
                    "",
                    Map.of(),
                    List.of(),
                    false,
                    false,
                    false,
                    false,
                    false,
                    List.of(),
                    List.of(),
                    "",
                    "",
                    List.of(),
                    Map.of(),
                    0,
                    List.of())));
    assertThat(error.hasCode(ErrorResponse.INVALID_MANIFEST)).isTrue();
    assertThat(error.error().problems())
        .anySatisfy(problem -> {
          assertThat(problem.file()).isEqualTo("a.yml");
          assertThat(problem.line()).isEqualTo(2);
          assertThat(problem.severity()).isEqualTo("error");
        });
  }

  @Test
  void secretIsStagedOnceAndNeverReturned() {
    init();
    assertThat(apply("app", true, "hunter2").changes())
        .extracting(ChangeReport.ObjectChange::name)
        .contains("app_key", "app_web");
    assertThat(manager.store().state().count(Kind.BLOB)).as("a dry run stages nothing").isZero();
    apply("app", false, "hunter2");
    assertThat(manager.store().state().count(Kind.BLOB)).isEqualTo(1);
    assertThat(apply("app", false, "hunter2").changes())
        .extracting(ChangeReport.ObjectChange::action)
        .containsOnly("unchanged");
    assertThat(manager.store().state().count(Kind.BLOB)).isEqualTo(1);
    assertThat(apply("app", true, "other").changes())
        .filteredOn(change -> change.action().equals("updated"))
        .extracting(ChangeReport.ObjectChange::name)
        .contains("app_key");
    for (String path : List.of("/stacks/app", "/services/app_web", "/services/app_web/tasks")) {
      assertThat(daemon.get(path).toString()).doesNotContain("hunter2");
    }
  }

  @Test
  void scaleRejectsUnknownServiceAndNegativeCount() {
    init();
    apply("app", false, "a");
    DaemonException missing =
        catchError(() -> daemon.post("/services/no/scale", new ServiceView.ScaleRequest(1L)));
    assertThat(missing.hasCode(ErrorResponse.NOT_FOUND)).isTrue();
    DaemonException negative =
        catchError(() -> daemon.post("/services/app_web/scale", new ServiceView.ScaleRequest(-1L)));
    assertThat(negative.hasCode(ErrorResponse.INVALID)).isTrue();
  }

  @Test
  void filtersEventsByObjectReasonAndTime() {
    init();
    apply("app", false, "a");
    Polling.until(() -> !daemon.get("/events?kind=service&ref=app_web").items().isEmpty());
    assertThat(daemon.get("/events?ref=app&reason=StackApplied,NodeDown").items())
        .extracting(event -> event.at("category").text())
        .containsExactly("deployment");
    assertThat(daemon.get("/events?kind=service&ref=app_web&until=2000-01-01T00:00:00Z").items())
        .isEmpty();
    DaemonException noRef = catchError(() -> daemon.get("/events?kind=service"));
    assertThat(noRef.hasCode(ErrorResponse.INVALID)).isTrue();
    assertThat(noRef).hasMessageStartingWith("ref is required: specify the service");
  }

  @Test
  void watchResumesAfterGivenRevision() {
    init();
    long before = manager.store().state().revision().value();
    apply("app", false, "a");
    long last;
    try (EventStream watch = daemon.events("/watch?after=" + before)) {
      EventStream.Event event = watch.next().orElseThrow();
      while (event.id().isEmpty()) {
        event = watch.next().orElseThrow();
      }
      last = Long.parseLong(event.id());
      assertThat(event.data().at("revision").number()).isEqualTo(last).isGreaterThan(before);
    }
    try (EventStream watch = daemon.events("/watch?after=" + last)) {
      assertThat(watch.next().orElseThrow().data().at("revision").number()).isEqualTo(last + 1);
    }
  }

  @Test
  void objectWatchSendsOnlyChangedFields() {
    init();
    long before = manager.store().state().revision().value();
    apply("app", false, "a");
    try (EventStream watch = daemon.events("/watch?objects=true&after=" + before)) {
      List<Tree> changes =
          changes(watch, change -> change.at("fields").at("state").text().equals("running"));
      assertThat(changes.stream().map(change -> change.at("op").text() + change.at("kind").text()))
          .contains("createdstack", "createdservice", "createdtask");

      Task task = manager.store().state().tasks().findFirst().orElseThrow();
      Task.Status again =
          new Task.Status(
              TaskState.RUNNING,
              Instant.EPOCH,
              "again",
              "",
              task.status().container(),
              List.of(),
              null,
              null);
      manager.commit(new Mutation.ReportTask(task.id(), task.node(), again));
      Tree update =
          changes(watch, change -> change.at("fields").at("message").text().equals("again"))
              .stream()
              .filter(change -> change.at("kind").text().equals("task"))
              .toList()
              .getLast();
      assertThat(update.at("op").text()).isEqualTo("updated");
      assertThat(update.at("fields").fields()).containsOnlyKeys("message");
    }
  }

  @Test
  void objectWatchAndProgressFollowTheTasksOfAService() {
    init();
    long before = manager.store().state().revision().value();
    apply("app", false, "a");
    try (EventStream watch = daemon.events("/watch?objects=true&after=" + before)) {
      awaitRunningCount(watch, "1");
      ProgressView progress =
          daemon.list("/stacks/app/progress?fresh=true", ProgressView.class).getFirst();
      assertThat(progress.state()).isEqualTo(ProgressView.DONE);
      assertThat(daemon.get("/services/app_web/progress", ProgressView.class)).isEqualTo(progress);

      // This changes only the nodes and the tasks, and not the service.
      NodeView.Patch drain = new NodeView.Patch(null, "drain", Map.of(), List.of());
      for (NodeView node : daemon.list("/nodes", NodeView.class)) {
        daemon.patch("/nodes/" + node.id() + "?force=true", drain);
      }
      awaitRunningCount(watch, "0");
      // The task may have run on the second node after the count was first zero.
      Polling.until(() -> daemon.get("/services/app_web/progress", ProgressView.class).done() == 0);
    }
  }

  private static void awaitRunningCount(EventStream watch, String count) {
    Predicate<Tree> hasCount =
        change ->
            change.at("kind").text().equals("service")
                && change.at("fields").at("running").text().equals(count);
    EventStream.Event event;
    do {
      event = watch.next().orElseThrow();
    } while (!event.event().equals("objects") || event.data().items().stream().noneMatch(hasCount));
  }

  /** Reads object changes from the watch until a task change matches the predicate. */
  private static List<Tree> changes(EventStream watch, Predicate<Tree> last) {
    List<Tree> changes = new ArrayList<>();
    Predicate<Tree> isTask = change -> change.at("kind").text().equals("task");
    while (changes.stream().noneMatch(isTask.and(last))) {
      EventStream.Event event = watch.next().orElseThrow();
      changes.addAll(event.event().equals("objects") ? event.data().items() : List.of());
    }
    return changes;
  }

  @Test
  void watchFromUnknownRevisionFailsWithCompactedError() {
    init();
    try (EventStream watch = daemon.events("/watch?after=1000000")) {
      EventStream.Event event = watch.next().orElseThrow();
      assertThat(event.event()).isEqualTo(ErrorResponse.COMPACTED);
      assertThat(event.data().at("oldest").text()).isEqualTo("0");
      assertThat(watch.next()).isEmpty();
    }
    assertThat(catchError(() -> daemon.events("/watch?after=soon")).hasCode(ErrorResponse.INVALID))
        .isTrue();
  }
}
