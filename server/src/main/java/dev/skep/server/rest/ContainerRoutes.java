package dev.skep.server.rest;

import static dev.skep.server.rest.QueryParameters.Type.FLAG;
import static dev.skep.server.rest.QueryParameters.Type.VALUE;
import static io.vertx.core.http.HttpMethod.GET;
import static io.vertx.core.http.HttpMethod.HEAD;
import static io.vertx.core.http.HttpMethod.POST;
import static io.vertx.core.http.HttpMethod.PUT;

import dev.skep.api.wire.rest.ExecRequest;
import dev.skep.api.wire.rest.RunRequest;
import dev.skep.server.engineproxy.BrowserTerminal;
import dev.skep.server.engineproxy.EngineAddress;
import dev.skep.server.http.HttpExchanges;
import dev.skep.server.ops.ContainerOperations;
import dev.skep.server.ops.containers.EngineExecClient;
import dev.skep.server.rest.ApiRoute.Command;
import dev.skep.server.rest.ApiRoute.Stream;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.vertx.core.http.HttpServerRequest;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/** API routes for one-off tasks, and for exec, file copy and port forwarding in task containers. */
final class ContainerRoutes {
  /**
   * Maximum size of an exec request body. It allows for long commands and many environment
   * variables.
   */
  private static final long MAX_COMMAND_BYTES = 1024 * 1024;

  private static final int MAX_PORT = 65_535;

  /** Maximum number of rows or columns of a terminal. */
  private static final int MAX_TERMINAL_DIMENSION = 2_000;

  private ContainerRoutes() {}

  static List<ApiRoute> all() {
    return List.of(
        new Command(
            POST,
            "/tasks/{ref}/exec",
            MAX_COMMAND_BYTES,
            context ->
                context
                    .ops()
                    .containers()
                    .createExec(context.ref(), context.body(ExecRequest.class))),
        new Command(
            GET,
            "/tasks/{ref}/exec/{exec}",
            context -> context.ops().containers().inspectExec(context.ref(), execId(context))),
        new Stream(POST, "/tasks/{ref}/exec/{exec}/start", ContainerRoutes::startExec),
        new Stream(POST, "/tasks/{ref}/exec/{exec}/resize", ContainerRoutes::resizeExec)
            .withQuery(VALUE, "h", "w"),
        new Stream(GET, "/tasks/{ref}/exec/{exec}/terminal", ContainerRoutes::openTerminal),
        new Stream(POST, "/node/exec/{exec}/start", ContainerRoutes::startLocalExec),
        new Command(
            POST,
            "/services/{ref}/run",
            MAX_COMMAND_BYTES,
            context ->
                context.ops().jobs().createOneOff(context.ref(), context.body(RunRequest.class))),
        new Command(
            POST,
            "/services/{ref}/renew",
            context -> context.ops().jobs().renewOneOff(context.ref())),
        new Command(
            POST, "/tasks/{ref}/start", context -> context.ops().jobs().startOneOff(context.ref())),
        new Command(
            GET,
            "/tasks/{ref}/process",
            context -> context.ops().containers().inspectProcess(context.ref())),
        new Stream(POST, "/tasks/{ref}/process/attach", ContainerRoutes::attach)
            .withQuery(FLAG, "framed"),
        new Stream(POST, "/node/containers/{container}/attach", ContainerRoutes::attachLocal),
        new Stream(POST, "/tasks/{ref}/process/resize", ContainerRoutes::resizeProcess)
            .withQuery(VALUE, "h", "w"),
        new Command(
            POST, "/tasks/{ref}/kill", context -> context.ops().containers().kill(context.ref())),
        new Stream(GET, "/tasks/{ref}/forward", ContainerRoutes::checkForwarding),
        new Stream(POST, "/tasks/{ref}/forward", MAX_COMMAND_BYTES, ContainerRoutes::forwardPort)
            .withQuery(VALUE, "port"),
        new Stream(HEAD, "/tasks/{ref}/archive", ContainerRoutes::copyFiles),
        new Stream(GET, "/tasks/{ref}/archive", ContainerRoutes::copyFiles),
        new Stream(PUT, "/tasks/{ref}/archive", ContainerRoutes::copyFiles)
            .withQuery(FLAG, "noOverwriteDirNonDir", "copyUIDGID")
            .withQuery(VALUE, "path"));
  }

  /**
   * Returns the exec ID from the path. The ID consists of 256 random bits, so only the client that
   * created the exec instance knows it.
   */
  private static String execId(RequestContext context) {
    String id = context.pathParam("exec");
    return id.matches("\\w+") ? id : "none";
  }

  private static void startExec(RequestContext context) {
    relay(
        context,
        context.ops().containers().daemonOf(context.ref()),
        CompletableFuture.completedStage(""),
        startExecPath(execId(context)));
  }

  /**
   * Returns the URL path for starting an exec instance through a node's daemon. The request goes
   * through that daemon because only the daemon can terminate the process later.
   */
  private static String startExecPath(String execId) {
    return NativeApi.PREFIX + "/node/exec/" + execId + "/start";
  }

  private static void startLocalExec(RequestContext context) {
    HttpServerRequest request = context.routing().request();
    ContainerOperations containers = context.ops().containers();
    String execId = execId(context);
    Optional<EngineAddress> engine = containers.localEngine();
    HttpExchanges.channel(request).closeFuture().addListener(_ -> containers.hangUp(execId));
    forwardLocally(
        context,
        engine,
        prefix -> context.proxy().forward(request, engine, prefix + "/exec/" + execId + "/start"));
  }

  /** Pauses the request, and passes the path prefix of the engine's API version to an action. */
  private static void forwardLocally(
      RequestContext context, Optional<EngineAddress> engine, Consumer<String> forward) {
    context.routing().request().pause();
    engine
        .map(EngineExecClient::versionPrefix)
        .orElse(CompletableFuture.completedStage(""))
        .whenComplete((prefix, failure) -> {
          if (failure == null) {
            forward.accept(prefix);
          } else {
            context.routing().fail(failure);
          }
        });
  }

  private static void resizeExec(RequestContext context) {
    String uri = "/exec/" + execId(context) + "/resize?" + context.routing().request().query();
    relayToEngine(context, context.ops().containers().locate(context.ref()).engine(), uri);
  }

  private static void attach(RequestContext context) {
    ContainerOperations.Location location = context.ops().containers().attach(context.ref());
    if (context.isSet("framed")) {
      // The container's node decodes the frames, so that it also detects the loss of this manager.
      relay(
          context,
          context.ops().containers().daemonOf(context.ref()),
          CompletableFuture.completedStage(""),
          NativeApi.PREFIX + "/node/containers/" + location.container() + "/attach");
    } else {
      relayToEngine(context, location.engine(), attachPath(location.container()));
    }
  }

  private static String attachPath(String container) {
    return "/containers/" + container + "/attach?stream=1&stdin=1&stdout=1&stderr=1";
  }

  private static void attachLocal(RequestContext context) {
    ContainerOperations containers = context.ops().containers();
    Optional<EngineAddress> engine = containers.localEngine();
    String id = context.pathParam("container");
    String container = id.matches("\\w+") ? id : "none";
    forwardLocally(
        context,
        engine,
        prefix ->
            context
                .proxy()
                .forwardFramed(
                    context.routing().request(),
                    engine,
                    prefix + attachPath(container),
                    () -> containers.killAfterLostInput(container)));
  }

  private static void resizeProcess(RequestContext context) {
    ContainerOperations.Location location = context.ops().containers().locate(context.ref());
    relayToEngine(
        context,
        location.engine(),
        "/containers/" + location.container() + "/resize?" + context.routing().request().query());
  }

  private static void openTerminal(RequestContext context) {
    CompletionStage<EngineAddress> daemon = context.ops().containers().daemonOf(context.ref());
    String execId = execId(context);
    BrowserTerminal.Size size =
        new BrowserTerminal.Size(
            parsePositiveInt(context, "h", MAX_TERMINAL_DIMENSION),
            parsePositiveInt(context, "w", MAX_TERMINAL_DIMENSION));
    context
        .routing()
        .request()
        .toWebSocket()
        .onFailure(context.routing()::fail)
        .onSuccess(
            browser -> context.terminals().attach(browser, daemon, startExecPath(execId), size));
  }

  private static void checkForwarding(RequestContext context) {
    context.ops().containers().checkAccess(context.ref());
    context.routing().response().setStatusCode(HttpResponseStatus.NO_CONTENT.code()).end();
  }

  private static void forwardPort(RequestContext context) {
    context
        .ops()
        .containers()
        .forwardPort(context.ref(), parsePositiveInt(context, "port", MAX_PORT))
        .whenComplete((tunnel, failure) -> {
          if (failure == null) {
            tunnel.join(context.routing().request());
          } else {
            context.routing().fail(failure);
          }
        });
  }

  private static int parsePositiveInt(RequestContext context, String name, int max) {
    String text = context.queryParam(name).orElse("");
    int value = text.matches("\\d{1,5}") ? Integer.parseInt(text) : 0;
    if (value < 1 || value > max) {
      throw ApiException.invalid(
          "invalid %s '%s': must be a number from 1 to %d".formatted(name, text, max));
    }
    return value;
  }

  private static void copyFiles(RequestContext context) {
    HttpServerRequest request = context.routing().request();
    ContainerOperations containers = context.ops().containers();
    ContainerOperations.Location location =
        request.method().equals(HEAD)
            ? containers.locate(context.ref())
            : containers.copy(
                context.ref(), request.getParam("path", ""), request.method().equals(PUT));
    relay(
        context,
        location.engine(),
        // This small request needs no data connection.
        containers.locate(context.ref()).engine().thenCompose(EngineExecClient::versionPrefix),
        "/containers/" + location.container() + "/archive?" + request.query());
  }

  private static void relayToEngine(
      RequestContext context, CompletionStage<EngineAddress> engine, String uri) {
    relay(context, engine, engine.thenCompose(EngineExecClient::versionPrefix), uri);
  }

  private static void relay(
      RequestContext context,
      CompletionStage<EngineAddress> address,
      CompletionStage<String> versionPrefix,
      String uri) {
    HttpServerRequest request = context.routing().request();
    // The other end trusts this connection fully. The client must not be able to switch it to
    // another protocol, or to have the headers that delimit the request body removed.
    request.headers().remove("Connection");
    boolean upgrade = request.headers().contains("Upgrade") && uri.startsWith(NativeApi.PREFIX);
    request.headers().remove("Upgrade");
    if (upgrade) {
      request.headers().set("Upgrade", "tcp");
    }
    request.pause();
    address
        .thenAcceptBoth(
            versionPrefix,
            (engine, prefix) -> context.proxy().forward(request, Optional.of(engine), prefix + uri))
        .whenComplete((_, failure) -> {
          if (failure != null) {
            context.routing().fail(failure);
          }
        });
  }
}
