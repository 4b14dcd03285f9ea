package dev.skep.server.ops.containers;

import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ExecRequest;
import dev.skep.api.wire.rest.ExecView;
import dev.skep.server.cluster.tunnel.UnreachableException;
import dev.skep.server.engineproxy.EngineAddress;
import dev.skep.server.httpclient.BufferedResponse;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpMethod;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/** A client for the exec endpoints of the Docker Engine API. */
public final class EngineExecClient {
  /** Timeout for engine requests. A busy engine can take several seconds to respond. */
  private static final long REQUEST_TIMEOUT_MILLIS = 30_000;

  private static final int UNAVAILABLE = 503;

  private final Vertx vertx;
  private final HttpClientAgent client;

  public EngineExecClient(Vertx vertx) {
    this.vertx = vertx;
    this.client = vertx.createHttpClient();
  }

  /** Creates an exec instance. The command does not run until a client connects to start it. */
  public CompletionStage<ExecView> createExec(
      EngineAddress engine, String containerId, ExecRequest request) {
    Map<String, Object> body =
        Map.of(
            "AttachStdin", request.input(),
            "AttachStdout", true,
            "AttachStderr", true,
            "Tty", request.terminal(),
            "Cmd", request.command(),
            "User", request.user(),
            "WorkingDir", request.directory(),
            "Env", request.environment());
    return send(
            engine, HttpMethod.POST, "/containers/" + containerId + "/exec", ApiCodec.encode(body))
        .thenApply(response -> new ExecView(response.at("Id").text(), false, 0));
  }

  /** Returns the status of an exec instance. */
  public CompletionStage<ExecView> inspectExec(EngineAddress engine, String execId) {
    return send(engine, HttpMethod.GET, "/exec/" + execId + "/json", "")
        .thenApply(response ->
            new ExecView(
                execId,
                response.at("Running").text().equals("true"),
                parseIntOrZero(response.at("ExitCode").text())));
  }

  /** Returns the host process of an exec instance. */
  CompletionStage<TerminalHangup.ExecProcess> inspectExecProcess(
      EngineAddress engine, String execId) {
    return send(engine, HttpMethod.GET, "/exec/" + execId + "/json", "")
        .thenApply(response ->
            new TerminalHangup.ExecProcess(
                response.at("Running").text().equals("true")
                    ? parseIntOrZero(response.at("Pid").text())
                    : 0,
                response.at("ProcessConfig").at("tty").text().equals("true"),
                response.at("ContainerID").text()));
  }

  /** Returns the host PID of a container's main process, or 0 if the container is not running. */
  CompletionStage<Integer> containerPid(EngineAddress engine, String containerId) {
    return send(engine, HttpMethod.GET, "/containers/" + containerId + "/json", "")
        .thenApply(response -> parseIntOrZero(response.at("State").at("Pid").text()));
  }

  /**
   * Parses an exit code or PID. Returns 0 if the value is absent, which is the case for the exit
   * code of a running command.
   */
  private static int parseIntOrZero(String text) {
    return text.matches("-?\\d{1,9}") ? Integer.parseInt(text) : 0;
  }

  private CompletionStage<Tree> send(
      EngineAddress engine, HttpMethod method, String uri, String body) {
    return BufferedResponse.send(
            vertx,
            client,
            engine.request(method, uri).setTimeout(REQUEST_TIMEOUT_MILLIS),
            Buffer.buffer(body))
        .toCompletionStage()
        .thenApply(EngineExecClient::parseResponse);
  }

  private static Tree parseResponse(BufferedResponse reply) {
    Tree response = JsonReader.read(reply.body().toString());
    if (reply.status() == UNAVAILABLE) {
      throw new UnreachableException(response.at("message").text());
    } else if (!reply.isOk()) {
      throw new RejectedException(new Rejection.FailedPrecondition(response.at("message").text()));
    }
    return response;
  }
}
