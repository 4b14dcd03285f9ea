package dev.skep.server.ops.containers;

import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.api.wire.agent.SessionMessage.ContainerPort;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.rest.ExecRequest;
import dev.skep.api.wire.rest.ExecView;
import dev.skep.server.cluster.membership.NodeLifecycle;
import dev.skep.server.cluster.tunnel.UnreachableException;
import dev.skep.server.engineproxy.EngineAddress;
import dev.skep.server.engineproxy.EngineAddressResolver;
import dev.skep.server.engineproxy.EngineProxy;
import dev.skep.server.rest.AuthorizedRoute;
import dev.skep.server.rest.Caller;
import dev.skep.server.rest.NativeApi;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.impl.HttpServerConnection;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The API routes for exec, file copy and port forwarding in task containers. */
public final class ContainerApi implements AutoCloseable {
  /**
   * Maximum size of an exec request body. It allows for long commands and many environment
   * variables.
   */
  private static final long MAX_COMMAND_BYTES = 1024 * 1024;

  private static final int MAX_PORT = 65_535;

  /** Maximum number of rows or columns of a terminal. */
  private static final int MAX_TERMINAL_DIMENSION = 2_000;

  /**
   * Maximum length of an action's description in the audit log, in characters. Longer descriptions
   * are truncated.
   */
  private static final int MAX_AUDIT_LENGTH = 500;

  private static final Logger LOG = LoggerFactory.getLogger("dev.skep.server.Audit");

  private final NodeLifecycle lifecycle;
  private final EngineAddressResolver engines;
  private final EngineAddressResolver daemons;
  private final Optional<EngineAddress> localEngine;
  private final EngineExecClient execClient;
  private final TerminalHangup terminalHangup;
  private final BrowserTerminal terminals;
  private final EngineProxy proxy = new EngineProxy(Optional.empty());
  private final EngineProxy localProxy;

  /**
   * Creates the API for containers on all nodes.
   *
   * @param daemons resolves the address of each node's daemon API
   * @param localEngine the address of the local engine, or empty if this host has none
   */
  public ContainerApi(
      Vertx vertx,
      NodeLifecycle lifecycle,
      EngineAddressResolver engines,
      EngineAddressResolver daemons,
      Optional<EngineAddress> localEngine) {
    this.lifecycle = lifecycle;
    this.engines = engines;
    this.daemons = daemons;
    this.localEngine = localEngine;
    this.localProxy = new EngineProxy(localEngine);
    this.execClient = new EngineExecClient(vertx);
    this.terminalHangup = new TerminalHangup(vertx, execClient);
    this.terminals = new BrowserTerminal(vertx);
  }

  /** Returns all routes of this API. */
  public static List<AuthorizedRoute<ContainerApi>> routes() {
    return List.of(
        new AuthorizedRoute<>(
            HttpMethod.POST, "/tasks/{ref}/exec", MAX_COMMAND_BYTES, ContainerApi::createExec),
        new AuthorizedRoute<>(
            HttpMethod.GET, "/tasks/{ref}/exec/{exec}", ContainerApi::inspectExec),
        new AuthorizedRoute<>(
            HttpMethod.POST, "/tasks/{ref}/exec/{exec}/start", ContainerApi::startExec),
        new AuthorizedRoute<>(
            HttpMethod.POST, "/tasks/{ref}/exec/{exec}/resize", ContainerApi::resizeExec),
        new AuthorizedRoute<>(
            HttpMethod.GET, "/tasks/{ref}/exec/{exec}/terminal", ContainerApi::openTerminal),
        new AuthorizedRoute<>(
            HttpMethod.POST, "/node/exec/{exec}/start", ContainerApi::startLocalExec),
        new AuthorizedRoute<>(
            HttpMethod.POST, "/tasks/{ref}/forward", MAX_COMMAND_BYTES, ContainerApi::forwardPort),
        new AuthorizedRoute<>(HttpMethod.HEAD, "/tasks/{ref}/archive", ContainerApi::copyFiles),
        new AuthorizedRoute<>(HttpMethod.GET, "/tasks/{ref}/archive", ContainerApi::copyFiles),
        new AuthorizedRoute<>(HttpMethod.PUT, "/tasks/{ref}/archive", ContainerApi::copyFiles));
  }

  /** Adds the routes to a router, ahead of its existing routes. */
  public void addTo(Router router) {
    routes().forEach(route -> route.addTo(router, this));
  }

  private TaskContainer container(RoutingContext context) {
    return TaskContainer.of(lifecycle.cluster().store().state(), context.pathParam("ref"));
  }

  /**
   * Returns the exec ID from the path. The ID consists of 256 random bits, so only the client that
   * created the exec instance knows it.
   */
  private static String execId(RoutingContext context) {
    String id = context.pathParam("exec");
    return id.matches("\\w+") ? id : "none";
  }

  private void createExec(RoutingContext context) {
    TaskContainer container = container(context);
    ExecRequest execRequest = execRequest(context);
    audit(context, container, "exec " + String.join(" ", execRequest.command()));
    respond(
        context, container, engine -> execClient.createExec(engine, container.id(), execRequest));
  }

  private static ExecRequest execRequest(RoutingContext context) {
    try {
      return ApiCodec.decode(context.body().asString(), ExecRequest.class);
    } catch (IllegalArgumentException e) {
      throw new RejectedException(
          new Rejection.Invalid(
              "the request body does not match the schema in skep.yaml: " + e.getMessage()));
    }
  }

  private void inspectExec(RoutingContext context) {
    respond(context, container(context), engine -> execClient.inspectExec(engine, execId(context)));
  }

  private void startExec(RoutingContext context) {
    proxyRequest(
        context, daemons.addressOf(container(context).node()), startExecPath(execId(context)));
  }

  /**
   * Returns the URL path for starting an exec instance through a node's daemon. The request goes
   * through that daemon because only the daemon can terminate the process later.
   */
  static String startExecPath(String execId) {
    return NativeApi.PREFIX + "/node/exec/" + execId + "/start";
  }

  /**
   * Starts an exec instance on this host. When the client disconnects, the terminal's processes
   * receive SIGHUP.
   */
  private void startLocalExec(RoutingContext context) {
    String execId = execId(context);
    localEngine.ifPresent(engine ->
        ((HttpServerConnection) context.request().connection())
            .channelHandlerContext()
            .channel()
            .closeFuture()
            .addListener(_ -> terminalHangup.onDisconnect(engine, execId)));
    localProxy.forward(context.request(), "/exec/" + execId + "/start");
  }

  private void resizeExec(RoutingContext context) {
    String uri = "/exec/" + execId(context) + "/resize?" + context.request().query();
    proxyRequest(context, container(context), uri);
  }

  private void openTerminal(RoutingContext context) {
    HttpServerRequest request = context.request();
    TaskContainer container = container(context);
    String execId = execId(context);
    BrowserTerminal.Size size =
        new BrowserTerminal.Size(
            parsePositiveInt(request, "h", MAX_TERMINAL_DIMENSION),
            parsePositiveInt(request, "w", MAX_TERMINAL_DIMENSION));
    if (!Caller.isSameOrigin(request)) {
      throw new RejectedException(
          new Rejection.FailedPrecondition(
              "a terminal can only be opened from a page served by this host; if you use a reverse"
                  + " proxy, it must preserve the Host header"));
    }
    request
        .toWebSocket()
        .onFailure(context::fail)
        .onSuccess(browser ->
            terminals.attach(browser, daemons.addressOf(container.node()), execId, size));
  }

  private void forwardPort(RoutingContext context) {
    TaskContainer container = container(context);
    int port = parsePositiveInt(context.request(), "port", MAX_PORT);
    audit(context, container, "connection to port " + port);
    lifecycle
        .tunnels()
        .toPort(container.node(), new ContainerPort(container.id(), port))
        .whenComplete((tunnel, failure) -> {
          if (failure == null) {
            tunnel.join(context.request());
          } else {
            context.fail(new UnreachableException(container.name() + ": " + failure.getMessage()));
          }
        });
  }

  private static int parsePositiveInt(HttpServerRequest request, String name, int max) {
    String text = request.getParam(name, "");
    int value = text.matches("\\d{1,5}") ? Integer.parseInt(text) : 0;
    if (value < 1 || value > max) {
      throw new RejectedException(
          new Rejection.Invalid(
              "invalid %s '%s': must be a number from 1 to %d".formatted(name, text, max)));
    }
    return value;
  }

  private void copyFiles(RoutingContext context) {
    TaskContainer container = container(context);
    if (!context.request().method().equals(HttpMethod.HEAD)) {
      String action = context.request().method().equals(HttpMethod.GET) ? "read " : "write ";
      audit(context, container, action + context.request().getParam("path"));
    }
    proxyRequest(
        context,
        container,
        "/containers/" + container.id() + "/archive?" + context.request().query());
  }

  private static void audit(RoutingContext context, TaskContainer container, String action) {
    LOG.atInfo()
        .addKeyValue("by", Caller.userName(context.request()))
        .addKeyValue("task", container.name())
        .addKeyValue("id", container.task())
        .log("{}", sanitizeForLog(action));
  }

  /** Replaces control characters to prevent log injection, and truncates long text. */
  private static String sanitizeForLog(String text) {
    String line = text.replaceAll("\\p{Cc}", " ");
    return line.length() > MAX_AUDIT_LENGTH ? line.substring(0, MAX_AUDIT_LENGTH) + "…" : line;
  }

  private void respond(
      RoutingContext context,
      TaskContainer container,
      Function<EngineAddress, CompletionStage<ExecView>> engineCall) {
    engines
        .addressOf(container.node())
        .thenCompose(engineCall)
        .thenApply(ApiCodec::encode)
        .whenComplete((json, failure) -> {
          if (failure == null) {
            context.response().putHeader("Content-Type", "application/json").end(json + "\n");
          } else {
            context.fail(failure);
          }
        });
  }

  private void proxyRequest(RoutingContext context, TaskContainer container, String uri) {
    proxyRequest(context, engines.addressOf(container.node()), uri);
  }

  private void proxyRequest(
      RoutingContext context, CompletionStage<EngineAddress> address, String uri) {
    HttpServerRequest request = context.request();
    request.pause();
    address.whenComplete((engine, failure) -> {
      if (failure == null) {
        proxy.forward(request, engine, uri);
      } else {
        context.fail(failure);
        request.resume();
      }
    });
  }

  @Override
  public void close() {
    proxy.close();
    localProxy.close();
  }
}
