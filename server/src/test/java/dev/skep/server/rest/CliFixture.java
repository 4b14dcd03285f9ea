package dev.skep.server.rest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.logs.LogArchive;
import dev.skep.api.Id;
import dev.skep.cli.command.RootCommand;
import dev.skep.cli.command.base.Invocation;
import dev.skep.server.InProcessCli;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.cluster.tunnel.UnreachableException;
import dev.skep.server.engineproxy.EngineAddress;
import dev.skep.server.engineproxy.EngineAddressResolver;
import dev.skep.server.http.UnixListener;
import dev.skep.server.ops.images.ImageLookup;
import dev.skep.server.ops.logs.ClusterLogs;
import dev.skep.server.ops.logs.FakeLogsEngine;
import dev.skep.testbed.process.ExecResult;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.ext.web.Router;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;

/** Runs the CLI in a given working directory against an in-memory manager behind a real socket. */
final class CliFixture implements AutoCloseable {
  private final Path directory;
  private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
  private final InMemoryManager manager;
  private final AtomicInteger bulkLogs = new AtomicInteger();
  private final Router router;
  private final FakeLogsEngine containers = new FakeLogsEngine();

  /**
   * The exit code and output of a command.
   *
   * @param out the standard output
   * @param err the standard error
   */
  record CliResult(int code, String out, String err) {}

  CliFixture(Path directory) {
    this(directory, ImageLookup.none());
  }

  CliFixture(Path directory, ImageLookup images) {
    this(directory, images, new InMemoryManager());
  }

  CliFixture(Path directory, ImageLookup images, InMemoryManager manager) {
    this.directory = directory;
    this.manager = manager;
    Router engine = Router.router(vertx);
    containers.addTo(engine);
    Path address = directory.resolve("engine.sock");
    UnixListener.listen(vertx, address, engine).await();
    manager.serveLogs(
        EngineAddress.parse("unix://" + address),
        new LogArchive(directory.resolve("archived-logs"), InstantSource.system()));
    ClusterLogs logs =
        new ClusterLogs(
            vertx,
            new EngineAddressResolver() {
              @Override
              public CompletionStage<EngineAddress> addressOf(Id node) {
                return CompletableFuture.completedStage(EngineAddress.parse("unix://" + address));
              }

              @Override
              public CompletionStage<EngineAddress> bulkAddressOf(Id node) {
                bulkLogs.incrementAndGet();
                return addressOf(node);
              }
            },
            // This daemon serves the logs of all nodes.
            _ -> daemon(InMemoryManager.SELF),
            InstantSource.system());
    router = new NativeApi(vertx, manager.operations(vertx, images, logs, this::daemon)).router();
    UnixListener.listen(vertx, socket(), router).await();
    manager.init(InitRequest.defaults()).toCompletableFuture().join();
  }

  /** Returns the address of a node's daemon. Only the manager's own node is reachable. */
  private CompletionStage<EngineAddress> daemon(Id node) {
    return node.equals(InMemoryManager.SELF)
        ? CompletableFuture.completedStage(EngineAddress.parse("unix://" + socket()))
        : CompletableFuture.failedStage(new UnreachableException("node node-2 is unreachable"));
  }

  /** Returns the fake engine that serves the container logs of all nodes. */
  FakeLogsEngine containers() {
    return containers;
  }

  /** Returns the number of logs for which a bulk tunnel to an engine was requested. */
  int bulkLogs() {
    return bulkLogs.get();
  }

  InMemoryManager manager() {
    return manager;
  }

  Vertx vertx() {
    return vertx;
  }

  /** Returns the API's routes, for tests that serve them on another listener. */
  Router router() {
    return router;
  }

  Path socket() {
    return directory.resolve("skep.sock");
  }

  void write(String file, String text) throws IOException {
    Files.writeString(directory.resolve(file), text);
  }

  CliResult skep(String... arguments) {
    Map<String, String> environment =
        Map.of(
            "SKEP_SOCKET",
            socket().toString(),
            "HERE",
            "here",
            "DOCKER_CONFIG",
            directory.toString());
    ExecResult result = manager.cli(directory, environment).run(arguments);
    return new CliResult(result.exitCode(), result.stdout(), result.stderr());
  }

  /** Runs a command on a terminal on which the user types a line. */
  CliResult answering(String line, String... arguments) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    Invocation terminal =
        new Invocation(
            new ByteArrayInputStream(line.getBytes(UTF_8)),
            new PrintStream(out, true, UTF_8),
            new PrintStream(err, true, UTF_8),
            true,
            Map.of("SKEP_SOCKET", socket().toString()),
            directory,
            InstantSource.system(),
            Thread::sleep,
            _ -> () -> {});
    return new CliResult(
        RootCommand.run(terminal, InProcessCli.detached(arguments)),
        out.toString(UTF_8),
        err.toString(UTF_8));
  }

  /** Runs a command, asserts that it succeeds, and returns its standard output. */
  String runOk(String... arguments) {
    CliResult result = skep(arguments);
    assertThat(result.code()).as(result.err()).isZero();
    return result.out();
  }

  long revision() {
    return manager.settledRevision();
  }

  @Override
  public void close() {
    vertx.close().await();
    manager.close();
  }
}
