package dev.skep.agent.proxy;

import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.skep.agent.runtime.ContainerHandle;
import dev.skep.agent.runtime.ContainerSummary;
import dev.skep.agent.runtime.IdMapping;
import dev.skep.agent.runtime.ProxyHost;
import dev.skep.api.Id;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.ProxyService;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.ProxyConfig;
import dev.skep.api.wire.agent.SessionMessage.ProxyUpdate;
import dev.skep.testbed.HaproxyBuild;
import dev.skep.testbed.ReservedPorts;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/** A real HAProxy on a loopback address, with a {@link ProxyManager} and two backend tasks. */
final class LocalProxy implements ProxyHost, ProxyTasks, AutoCloseable {
  static final AssignedTask TASK =
      new AssignedTask(
          new Id(0, 300),
          new Id(0, 301),
          ProxyService.NAME,
          Map.of(),
          0,
          new Id(0, 302),
          TaskState.RUNNING,
          ProxyService.spec(Ingress.Spec.DEFAULTS).task(),
          List.of(),
          List.of(),
          List.of(),
          false,
          false,
          false);

  static final HangDetector.Timeouts HANG_TIMEOUTS =
      new HangDetector.Timeouts(
          Duration.ofMillis(200),
          Duration.ofSeconds(1),
          Duration.ofSeconds(1),
          Duration.ofSeconds(6));

  /** The reasons for which the manager has asked to kill the proxy. */
  final Queue<String> killReasons = new ConcurrentLinkedQueue<>();

  /** Whether the manager reports that the proxy does not respond. */
  volatile boolean unresponsive;

  /** An address of its own, because the ports are fixed and test processes run in parallel. */
  final String address =
      "127.201.%s.%s"
          .formatted(
              ProcessHandle.current().pid() % 250, ProcessHandle.current().pid() / 250 % 250 + 1);

  /** Released when a request for {@code /slow} has reached a task. */
  final Semaphore slowStarted = new Semaphore(0);

  /** Lets a request for {@code /slow} finish. */
  final Semaphore slowMayFinish = new Semaphore(0);

  /** The method of each request for {@code /crash}, on which the task closes the connection. */
  final Queue<String> crashes = new ConcurrentLinkedQueue<>();

  private final Path temporary;
  private final Path executable;
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final List<HttpServer> tasks = new ArrayList<>();
  private volatile @Nullable Process process;
  private ProxyManager manager;
  private long revision;
  private NodeNetworks networks = new NodeNetworks(0, 0, List.of());

  LocalProxy(Path temporary) throws IOException {
    Prerequisites.requireRoot("setting the owner of the proxy's files");
    this.temporary = temporary;
    this.executable = HaproxyBuild.executable(temporary);
    int port = ReservedPorts.reserve();
    for (int task = 1; task <= 2; task++) {
      InetAddress host = InetAddress.ofLiteral(ProxyFixtures.address(task));
      HttpServer server = HttpServer.create(new InetSocketAddress(host, port), 0);
      int number = task;
      server.createContext("/", exchange -> respond(number, exchange));
      server.createContext("/events", this::stream);
      server.createContext("/page", LocalProxy::page);
      server.createContext("/missing", exchange -> exchange.sendResponseHeaders(404, -1));
      server.createContext("/error", exchange -> exchange.sendResponseHeaders(500, -1));
      server.createContext(
          "/regression", exchange -> exchange.sendResponseHeaders(number == 1 ? 200 : 500, -1));
      server.createContext("/abort", HttpExchange::close);
      server.setExecutor(threads);
      server.start();
      tasks.add(server);
    }
    this.manager = newManager();
  }

  /** Describes the request in response headers, so that a response is a single packet. */
  private void respond(int task, HttpExchange exchange) throws IOException {
    try (exchange) {
      if (exchange.getRequestURI().getPath().equals("/slow")) {
        slowStarted.release();
        slowMayFinish.acquireUninterruptibly();
      }
      if (exchange.getRequestURI().getPath().endsWith("/crash")) {
        crashes.add(exchange.getRequestMethod());
        return;
      }
      exchange.getRequestBody().readAllBytes();
      var headers = exchange.getResponseHeaders();
      exchange
          .getRequestHeaders()
          .forEach((name, values) -> headers.add("got-" + name, String.join(",", values)));
      headers.add("task", String.valueOf(task));
      headers.add("uri", exchange.getRequestURI().toString());
      headers.add("peer", exchange.getRemoteAddress().toString());
      exchange.sendResponseHeaders(200, -1);
    }
  }

  /** Sends 200 headers, and a body that is larger than the proxy's buffer. */
  private static void page(HttpExchange exchange) throws IOException {
    try (exchange) {
      byte[] text = "text ".repeat(20_000).getBytes(StandardCharsets.US_ASCII);
      exchange.getResponseHeaders().add("content-type", "text/html; charset=utf-8");
      for (int i = 0; i < 200; i++) {
        exchange.getResponseHeaders().add("header-" + i, "value");
      }
      exchange.sendResponseHeaders(200, text.length);
      exchange.getResponseBody().write(text);
    }
  }

  /** Sends one event, and ends the response only when {@link #slowMayFinish} is released. */
  private void stream(HttpExchange exchange) throws IOException {
    try (exchange) {
      exchange.sendResponseHeaders(200, 0);
      exchange.getResponseBody().write("data: first\n".getBytes(StandardCharsets.US_ASCII));
      exchange.getResponseBody().flush();
      slowMayFinish.acquireUninterruptibly();
    }
  }

  private ProxyManager newManager() {
    ProxyLayout layout = new ProxyLayout(configDirectory().toString(), address);
    ProxyManager created = new ProxyManager(this, cacheFile(), layout, HANG_TIMEOUTS, () -> {});
    created.start(() -> {}, this);
    return created;
  }

  ProxyManager manager() {
    return manager;
  }

  /** Returns the port of the tasks. */
  int port() {
    return tasks.getFirst().getAddress().getPort();
  }

  Path cacheFile() {
    return temporary.resolve("cache");
  }

  Path configDirectory() {
    return directory().resolve("config");
  }

  /** Starts HAProxy in the way that the agent and the engine would. */
  void start(ProxyUpdate update, Backend.State... states) throws IOException {
    manager.update(update);
    setTasks(states);
    manager.setTasks(List.of(TASK));
    waitUntil(() -> manager.describeMissing(TASK).isEmpty());
    MasterSocket socket = new ProxyDirectory(this).socket(TASK.id());
    String config = configDirectory().resolve(ProxyService.CONFIG_FILE).toString();
    Process started =
        new ProcessBuilder(
                executable.toString(), "-W", "-db", "-S", socket.socket().toString(), "-f", config)
            .redirectErrorStream(true)
            .redirectOutput(temporary.resolve("log").toFile())
            .start();
    process = started;
    waitUntil(() -> !started.isAlive() || log().contains("Loading success"));
    if (!started.isAlive()) {
      throw new AssertionError(log());
    }
  }

  /** Makes another process the task's main process, after HAProxy has been stopped. */
  void replaceProcess(Process other) {
    process = other;
  }

  String log() throws IOException {
    return Files.readString(temporary.resolve("log"));
  }

  /** Replaces the manager by one that has not received a configuration. */
  void restartAgent() {
    manager.close();
    manager = newManager();
    manager.setTasks(List.of(TASK));
    manager.setNetworks(networks);
  }

  /** Sends a new revision of the networks. */
  void setTasks(Backend.State... states) {
    setIngress(ProxyFixtures.ingress(states));
  }

  /** Sends a new revision of the networks with the given ingress network. */
  void setIngress(NodeNetworks.Overlay ingress) {
    networks = new NodeNetworks(++revision, 0, List.of(ingress));
    manager.setNetworks(networks);
  }

  boolean isConfirmed() {
    return manager.limitRevision(revision) == revision;
  }

  /** Applies a configuration and waits for the reload. */
  void reload(ProxyConfig config) {
    long before = traffic().reloads();
    manager.update(new ProxyUpdate(config, List.of()));
    waitUntil(() -> traffic().reloads() > before);
  }

  ProxyTraffic traffic() {
    return manager.traffic().orElseThrow();
  }

  static void waitUntil(Callable<Boolean> condition) {
    await().pollInterval(Duration.ofMillis(10)).atMost(Duration.ofSeconds(30)).until(condition);
  }

  @Override
  public Path directory() {
    return temporary.resolve("proxy");
  }

  @Override
  public void prepareTmpfs() {}

  @Override
  public IdMapping idMapping() {
    return IdMapping.IDENTITY;
  }

  @Override
  public List<ContainerSummary> containers() {
    return process == null
        ? List.of()
        : List.of(new ContainerSummary(ContainerHandle.of(TASK), ContainerSummary.Phase.RUNNING));
  }

  @Override
  public Optional<String> execute(ContainerHandle container, List<String> command) {
    String[] arguments = command.stream().skip(1).toArray(String[]::new);
    ExecResult result =
        Command.of(List.of(executable.toString()), arguments).run(Duration.ofSeconds(30));
    return result.succeeded() ? Optional.empty() : Optional.of(result.stderr());
  }

  @Override
  public OptionalInt pid(Id task) {
    Process running = process;
    return running == null ? OptionalInt.empty() : OptionalInt.of((int) running.pid());
  }

  @Override
  public void setUnresponsive(Id task, boolean value) {
    unresponsive = value;
  }

  @Override
  public void kill(Id task, String reason) {
    killReasons.add(reason);
  }

  /** Stops HAProxy and its worker processes. */
  void stop() {
    Process running = process;
    if (running != null) {
      running.descendants().forEach(ProcessHandle::destroyForcibly);
      running.destroyForcibly().onExit().join();
      process = null;
    }
  }

  @Override
  public void close() {
    manager.close();
    stop();
    slowMayFinish.release();
    tasks.forEach(server -> server.stop(0));
    threads.shutdown();
  }
}
