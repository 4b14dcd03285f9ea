package dev.skep.server.ops;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Rejection;
import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.agent.SessionMessage.ContainerPort;
import dev.skep.api.wire.rest.ExecRequest;
import dev.skep.api.wire.rest.ExecView;
import dev.skep.api.wire.rest.TaskView;
import dev.skep.server.audit.AuditRules;
import dev.skep.server.cluster.tunnel.PendingTunnel;
import dev.skep.server.cluster.tunnel.UnreachableException;
import dev.skep.server.engineproxy.EngineAddress;
import dev.skep.server.ops.access.Authorizer;
import dev.skep.server.ops.access.Permission;
import dev.skep.server.ops.containers.EngineExecClient;
import dev.skep.server.ops.containers.TaskContainer;
import dev.skep.server.ops.containers.TerminalHangup;
import dev.skep.server.ops.view.TaskViews;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Provides exec, file copy and port forwarding for the containers of tasks, which are identified by
 * their full ID. For byte streams, an operation returns the address to relay the client to.
 *
 * <p>Each action is noted for the audit log, without arguments, environment or file contents.
 */
public final class ContainerOperations {
  private static final Logger LOG = LoggerFactory.getLogger(ContainerOperations.class);

  private final Authorizer authorizer;
  private final NodeEndpoints endpoints;
  private final TerminalHangup terminalHangup;

  ContainerOperations(
      Authorizer authorizer, NodeEndpoints endpoints, TerminalHangup terminalHangup) {
    this.authorizer = authorizer;
    this.endpoints = endpoints;
    this.terminalHangup = terminalHangup;
  }

  /** A container's ID, and the address of the engine that runs it. */
  public record Location(String container, CompletionStage<EngineAddress> engine) {}

  /** Creates an exec instance in a task's container. */
  public CompletionStage<ExecView> createExec(String task, ExecRequest request) {
    TaskContainer container =
        audited(task, "exec " + AuditRules.describeCommand(request.command()));
    return engineOf(container)
        .thenCompose(engine -> EngineExecClient.createExec(engine, container.id(), request));
  }

  /** Returns the status of an exec instance. */
  public CompletionStage<ExecView> inspectExec(String task, String exec) {
    return engineOf(container(task))
        .thenCompose(engine -> EngineExecClient.inspectExec(engine, exec));
  }

  /** Returns the address of the daemon that starts a task's exec instances. */
  public CompletionStage<EngineAddress> daemonOf(String task) {
    return endpoints.daemons().addressOf(container(task).node());
  }

  /** Locates a task's container, to resize a terminal or to read a file's metadata. */
  public Location locate(String task) {
    TaskContainer container = container(task);
    return new Location(container.id(), engineOf(container));
  }

  /** Locates a task's container, to read or write the files at a path. */
  public Location copy(String task, String path, boolean write) {
    TaskContainer container = audited(task, (write ? "write " : "read ") + path);
    return new Location(container.id(), endpoints.engines().bulkAddressOf(container.node()));
  }

  /**
   * Checks that a task has a container that the client may enter, without contacting its node.
   *
   * @throws RuntimeException the exception with which {@link #forwardPort} would reject the client
   */
  public void checkAccess(String task) {
    container(task);
  }

  /** Opens a tunnel to a port in a task's container. */
  public CompletionStage<PendingTunnel> forwardPort(String task, int port) {
    TaskContainer container = audited(task, "connection to port " + port);
    return authorizer
        .node(Permission.CLUSTER_EXEC)
        .tunnels()
        .toPort(container.node(), new ContainerPort(container.id(), port))
        .exceptionally(failure -> {
          throw new UnreachableException(
              "%s on node %s: %s"
                  .formatted(container.name(), container.hostname(), failure.getMessage()));
        });
  }

  /** Locates a task's container, to attach to the streams of its main process. */
  public Location attach(String task) {
    ClusterState state = authorizer.cluster(Permission.CLUSTER_EXEC).store().state();
    ContainerSpec spec =
        state
            .serviceRevision(ObjectLookup.task(state, task).revision())
            .orElseThrow()
            .spec()
            .task()
            .container();
    TaskContainer container =
        audited(
            task,
            "attach "
                + AuditRules.describeCommand(spec.args().isEmpty() ? spec.command() : spec.args()));
    return new Location(container.id(), engineOf(container));
  }

  /**
   * Returns the engine's status of a task's main process, which is newer than the task's status.
   */
  public CompletionStage<ExecView> inspectProcess(String task) {
    TaskContainer container = container(task);
    return engineOf(container)
        .thenCompose(engine -> EngineExecClient.inspectProcess(engine, container.id()));
  }

  /** Kills the container of a task that is stopping, without waiting for its grace period. */
  public CompletionStage<TaskView> kill(String task) {
    TaskContainer container = audited(task, "kill");
    ClusterState state = authorizer.cluster(Permission.CLUSTER_EXEC).store().state();
    Task found = ObjectLookup.task(state, task);
    if (found.shouldRun()) {
      throw Rejection.failedPrecondition(
          "task %s is not stopping; scale down or remove its service first"
              .formatted(container.name()));
    }
    return engineOf(container)
        .thenCompose(engine -> EngineExecClient.kill(engine, container.id()))
        .thenApply(_ -> new TaskViews(state).of(found));
  }

  /** Returns whether the client may send its own requests to a Docker Engine. */
  public boolean mayUseEngine() {
    return authorizer.allows(Permission.NODE_ENGINE);
  }

  /** Authorizes a request to this host's engine, and returns its address, if the host has one. */
  public Optional<EngineAddress> localEngine() {
    Authorizer.require(authorizer.principal(), Permission.NODE_ENGINE);
    return endpoints.localEngine();
  }

  /**
   * Sends SIGHUP to the terminal of an exec instance on this host, after its client has
   * disconnected.
   */
  public void hangUp(String exec) {
    localEngine().ifPresent(engine -> terminalHangup.onDisconnect(engine, exec));
  }

  /**
   * Kills a container on this host whose input was cut off. If that fails, the command waits for
   * more input until its job expires.
   */
  public void killAfterLostInput(String container) {
    localEngine()
        .ifPresent(engine ->
            EngineExecClient.kill(engine, container)
                .exceptionally(failure -> {
                  LOG.warn("cannot kill container {}: {}", container, failure.getMessage());
                  return null;
                }));
  }

  /** Authorizes a request to a node's engine, and returns the address of that engine. */
  public CompletionStage<EngineAddress> engineOf(Id node) {
    Authorizer.require(authorizer.principal(), Permission.NODE_ENGINE);
    return endpoints.engines().addressOf(node);
  }

  private CompletionStage<EngineAddress> engineOf(TaskContainer container) {
    return endpoints.engines().addressOf(container.node());
  }

  private TaskContainer container(String task) {
    return authorizer.container(task);
  }

  private TaskContainer audited(String task, String action) {
    TaskContainer container = container(task);
    authorizer.notes().addRelayed(container.name() + ": " + action);
    return container;
  }
}
