package dev.skep.server.rest;

import dev.skep.api.wire.rest.ExecRequest;
import dev.skep.server.engineproxy.BrowserTerminal;
import dev.skep.server.engineproxy.EngineAddress;
import dev.skep.server.http.HttpExchanges;
import dev.skep.server.ops.ContainerOperations;
import dev.skep.server.ops.Principal;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** API routes for exec, file copy and port forwarding in task containers. */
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
        new ApiRoute.Command(
            HttpMethod.POST,
            "/tasks/{ref}/exec",
            MAX_COMMAND_BYTES,
            context ->
                context
                    .ops()
                    .containers()
                    .createExec(
                        context.principal(), context.ref(), context.body(ExecRequest.class))),
        ApiRoute.Command.of(
            HttpMethod.GET,
            "/tasks/{ref}/exec/{exec}",
            context ->
                context
                    .ops()
                    .containers()
                    .inspectExec(context.principal(), context.ref(), execId(context))),
        new ApiRoute.Stream(
            HttpMethod.POST, "/tasks/{ref}/exec/{exec}/start", ContainerRoutes::startExec),
        new ApiRoute.Stream(
            HttpMethod.POST, "/tasks/{ref}/exec/{exec}/resize", ContainerRoutes::resizeExec),
        new ApiRoute.Stream(
            HttpMethod.GET, "/tasks/{ref}/exec/{exec}/terminal", ContainerRoutes::openTerminal),
        new ApiRoute.Stream(
            HttpMethod.POST, "/node/exec/{exec}/start", ContainerRoutes::startLocalExec),
        new ApiRoute.Stream(
            HttpMethod.POST,
            "/tasks/{ref}/forward",
            MAX_COMMAND_BYTES,
            (_, context) -> forwardPort(context)),
        new ApiRoute.Stream(HttpMethod.HEAD, "/tasks/{ref}/archive", ContainerRoutes::copyFiles),
        new ApiRoute.Stream(HttpMethod.GET, "/tasks/{ref}/archive", ContainerRoutes::copyFiles),
        new ApiRoute.Stream(HttpMethod.PUT, "/tasks/{ref}/archive", ContainerRoutes::copyFiles));
  }

  /**
   * Returns the exec ID from the path. The ID consists of 256 random bits, so only the client that
   * created the exec instance knows it.
   */
  private static String execId(RequestContext context) {
    String id = context.pathParam("exec");
    return id.matches("\\w+") ? id : "none";
  }

  private static void startExec(ApiRoute.Sources sources, RequestContext context) {
    relay(
        sources,
        context,
        context.ops().containers().daemonOf(context.principal(), context.ref()),
        startExecPath(execId(context)));
  }

  /**
   * Returns the URL path for starting an exec instance through a node's daemon. The request goes
   * through that daemon because only the daemon can terminate the process later.
   */
  private static String startExecPath(String execId) {
    return NativeApi.PREFIX + "/node/exec/" + execId + "/start";
  }

  private static void startLocalExec(ApiRoute.Sources sources, RequestContext context) {
    HttpServerRequest request = context.routing().request();
    ContainerOperations containers = context.ops().containers();
    Principal principal = context.principal();
    String execId = execId(context);
    Optional<EngineAddress> engine = containers.localEngine(principal);
    HttpExchanges.channel(request)
        .closeFuture()
        .addListener(_ -> containers.hangUp(principal, execId));
    sources.proxy().forward(request, engine, "/exec/" + execId + "/start");
  }

  private static void resizeExec(ApiRoute.Sources sources, RequestContext context) {
    String uri = "/exec/" + execId(context) + "/resize?" + context.routing().request().query();
    relay(
        sources,
        context,
        context.ops().containers().locate(context.principal(), context.ref()).engine(),
        uri);
  }

  private static void openTerminal(ApiRoute.Sources sources, RequestContext context) {
    CompletionStage<EngineAddress> daemon =
        context.ops().containers().daemonOf(context.principal(), context.ref());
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
            browser -> sources.terminals().attach(browser, daemon, startExecPath(execId), size));
  }

  private static void forwardPort(RequestContext context) {
    context
        .ops()
        .containers()
        .forwardPort(
            context.principal(), context.ref(), parsePositiveInt(context, "port", MAX_PORT))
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

  private static void copyFiles(ApiRoute.Sources sources, RequestContext context) {
    HttpServerRequest request = context.routing().request();
    ContainerOperations containers = context.ops().containers();
    ContainerOperations.Location location =
        request.method().equals(HttpMethod.HEAD)
            ? containers.locate(context.principal(), context.ref())
            : containers.copy(
                context.principal(),
                context.ref(),
                request.getParam("path", ""),
                request.method().equals(HttpMethod.PUT));
    relay(
        sources,
        context,
        location.engine(),
        "/containers/" + location.container() + "/archive?" + request.query());
  }

  private static void relay(
      ApiRoute.Sources sources,
      RequestContext context,
      CompletionStage<EngineAddress> address,
      String uri) {
    HttpServerRequest request = context.routing().request();
    request.pause();
    address.whenComplete((engine, failure) -> {
      if (failure == null) {
        sources.proxy().forward(request, Optional.of(engine), uri);
      } else {
        context.routing().fail(failure);
        request.resume();
      }
    });
  }
}
