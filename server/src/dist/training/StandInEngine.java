import dev.skep.api.tree.JsonReader;
import dev.skep.api.tree.JsonWriter;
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
 * Answers as much of Docker's API as a task's life takes, and runs nothing, so that a release can
 * be trained where there is no engine. The argument is the path of its socket. One thread does all.
 */
final class StandInEngine {
  private static final String DIGEST = "0123456789abcdef".repeat(4);
  private static final Map<String, String> FACTS =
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

  /** Its labels are JSON. */
  private record Container(String name, String labels, String status) {
    String listed() {
      return """
          {"Names": ["/%s"], "Labels": %s, "State": "%s"}"""
          .formatted(name, labels, status);
    }

    String inspected() {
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
    FACTS.forEach((path, answer) -> router.route(path).handler(call -> call.end(answer)));
    router.get("/events").handler(this::listen);
    router.get("/containers/json").handler(this::list);
    router.post("/containers/create").handler(this::create);
    router.route("/containers/:name/:verb").handler(call -> act(call, call.pathParam("verb")));
    router.delete("/containers/:name").handler(call -> act(call, "remove"));
    return router;
  }

  private void listen(RoutingContext call) {
    call.response().setChunked(true).write("\n");
    listeners.add(call.response());
  }

  private void list(RoutingContext call) {
    call.end(
        containers.values().stream()
            .map(Container::listed)
            .collect(Collectors.joining(",", "[", "]")));
  }

  private void create(RoutingContext call) {
    String name = call.request().getParam("name");
    String labels = JsonWriter.compact(JsonReader.read(call.body().asString()).at("Labels"));
    containers.put(name, new Container(name, labels, "created"));
    call.end(containers.get(name).inspected());
  }

  private void act(RoutingContext call, String verb) {
    Container container = containers.get(call.pathParam("name"));
    if (container == null) {
      call.response().setStatusCode(404).end("{\"message\": \"No such container\"}");
      return;
    }
    switch (verb) {
      case "start" -> change(container, "running", "start");
      case "kill" -> change(container, "exited", "die");
      case "remove" -> containers.remove(container.name());
      default -> {}
    }
    call.end(container.inspected());
  }

  private void change(Container container, String status, String action) {
    containers.put(container.name(), new Container(container.name(), container.labels(), status));
    listeners.removeIf(HttpServerResponse::closed);
    listeners.forEach(listener -> listener.write(container.event(action)));
  }
}
