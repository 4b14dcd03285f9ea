import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.JsonWriter;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.net.SocketAddress;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.handler.BodyHandler;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * A fake Docker Engine that lets the class cache training run on machines without Docker. It
 * implements only the API calls in a task's lifecycle and does not run containers. It is
 * single-threaded and takes the path of its Unix socket as its only argument.
 */
final class StandInEngine {
  private static final String DIGEST = "0123456789abcdef".repeat(4);
  private static final Map<String, String> STATIC_RESPONSES =
      Map.of(
          "/_ping",
          "OK",
          "/info",
          """
          {"Name": "training", "OSType": "linux", "Architecture": "x86_64", "NCPU": 8,
           "MemTotal": 8589934592, "ServerVersion": "28.0.0", "DockerRootDir": "/",
           "Plugins": {"Volume": ["local"], "Network": ["bridge"], "Log": ["json-file"]}}""",
          "/version",
          """
          {"Version": "28.0.0", "ApiVersion": "1.48"}""",
          "/distribution/*",
          """
          {"Descriptor": {"digest": "sha256:%s"},
           "Platforms": [{"os": "linux", "architecture": "amd64"}]}"""
              .formatted(DIGEST),
          "/images/*",
          "{}",
          "/networks",
          "[]");

  private final Map<String, Container> containers = new HashMap<>();
  private final List<HttpServerResponse> listeners = new ArrayList<>();

  /** A fake container. {@code labels} is a serialized JSON object. */
  private record Container(String name, String labels, String status) {
    String summaryJson() {
      return """
          {"Names": ["/%s"], "Labels": %s, "State": "%s"}"""
          .formatted(name, labels, status);
    }

    String inspectJson() {
      return """
          {"Id": "%s", "Name": "/%s", "Config": {"Labels": %s}, "State": {"Status": "%s",
           "StartedAt": "2026-01-01T00:00:00Z", "FinishedAt": "2026-01-01T00:01:00Z"}}"""
          .formatted(DIGEST, name, labels, status);
    }

    String event(String action) {
      return """
          {"Action": "%s", "Actor": {"Attributes": %s}}
          """
          .formatted(action, labels);
    }
  }

  public static void main(String[] arguments) {
    Vertx vertx = Vertx.vertx();
    vertx
        .createHttpServer()
        .requestHandler(new StandInEngine().routes(Router.router(vertx)))
        .listen(SocketAddress.domainSocketAddress(arguments[0]))
        .await();
  }

  private Router routes(Router router) {
    router.route().handler(BodyHandler.create(false));
    router.get("/images/json").handler(context -> context.end("[]"));
    STATIC_RESPONSES.forEach(
        (path, body) -> router.route(path).handler(context -> context.end(body)));
    router.get("/events").handler(this::listen);
    router.get("/containers/json").handler(this::list);
    router.post("/containers/create").handler(this::create);
    router
        .route("/containers/:name/:verb")
        .handler(context -> handleAction(context, context.pathParam("verb")));
    router.delete("/containers/:name").handler(context -> handleAction(context, "remove"));
    return router;
  }

  private void listen(RoutingContext context) {
    context.response().setChunked(true).write("\n");
    listeners.add(context.response());
  }

  private void list(RoutingContext context) {
    // All nodes share this engine. Hide their containers from a node that searches for those of its
    // previous IDs, because it would remove them.
    if (!context.request().getParam("filters", "").contains("dev.skep.node=")) {
      context.end("[]");
      return;
    }
    context.end(
        containers.values().stream()
            .map(Container::summaryJson)
            .collect(Collectors.joining(",", "[", "]")));
  }

  private void create(RoutingContext context) {
    String name = context.request().getParam("name");
    String labels = JsonWriter.compact(JsonReader.read(context.body().asString()).at("Labels"));
    containers.put(name, new Container(name, labels, "created"));
    context.end(containers.get(name).inspectJson());
  }

  private void handleAction(RoutingContext context, String verb) {
    Container container = containers.get(context.pathParam("name"));
    if (container == null) {
      context.response().setStatusCode(404).end("{\"message\": \"No such container\"}");
      return;
    }
    switch (verb) {
      case "start" -> setStatus(container, "running", "start");
      case "kill" -> setStatus(container, "exited", "die");
      case "remove" -> containers.remove(container.name());
      default -> {}
    }
    context.end(container.inspectJson());
  }

  private void setStatus(Container container, String status, String action) {
    containers.put(container.name(), new Container(container.name(), container.labels(), status));
    listeners.removeIf(HttpServerResponse::closed);
    listeners.forEach(listener -> listener.write(container.event(action)));
  }
}
