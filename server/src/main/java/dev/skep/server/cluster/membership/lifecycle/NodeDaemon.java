package dev.skep.server.cluster.membership.lifecycle;

import dev.skep.agent.data.DataConnector;
import dev.skep.agent.history.MetricHistory;
import dev.skep.agent.logs.LogArchive;
import dev.skep.agent.logs.LogArchiver;
import dev.skep.agent.proxy.ProxyTraffic;
import dev.skep.agent.usage.UsageMeter;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.pki.NodeIdentity;
import dev.skep.api.state.Backup;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.ManagerAlarm;
import dev.skep.api.util.Futures;
import dev.skep.api.value.UnlockKey;
import dev.skep.api.wire.agent.SessionMessage.ManagerAddress;
import dev.skep.api.wire.rest.AutoscaleView;
import dev.skep.api.wire.rest.DiskUsageView;
import dev.skep.api.wire.rest.NetworkProbeView;
import dev.skep.api.wire.rest.NodeStatusView;
import dev.skep.api.wire.rest.RouteTrafficView;
import dev.skep.api.wire.rest.SwarmReconnectRequest;
import dev.skep.api.wire.rest.VolumeView;
import dev.skep.server.audit.AuditLog;
import dev.skep.server.cluster.data.DataTicketIssuer;
import dev.skep.server.cluster.data.DataTickets;
import dev.skep.server.cluster.membership.Await;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.cluster.membership.JoinAttempt;
import dev.skep.server.cluster.membership.JoinRequest;
import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.cluster.membership.LifecycleException.Reason;
import dev.skep.server.cluster.membership.MemberFiles;
import dev.skep.server.cluster.membership.MemberRecord;
import dev.skep.server.cluster.membership.NodeAgent;
import dev.skep.server.cluster.membership.NodeEnvironment;
import dev.skep.server.cluster.membership.NodeInfo;
import dev.skep.server.cluster.membership.NodeLifecycle;
import dev.skep.server.cluster.membership.RestoreRequest;
import dev.skep.server.cluster.membership.enrollment.ClusterBootstrap;
import dev.skep.server.cluster.membership.enrollment.ClusterJoiner;
import dev.skep.server.cluster.membership.enrollment.JoinTokens;
import dev.skep.server.cluster.membership.enrollment.ManagerAddressCheck;
import dev.skep.server.cluster.membership.enrollment.MemberAddresses;
import dev.skep.server.cluster.membership.manager.ForceNewCluster;
import dev.skep.server.cluster.membership.manager.RunningManager;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.cluster.tunnel.NodeTunnels;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements the node lifecycle. A node has four states: not in a cluster, joining, a cluster
 * member, or a locked manager. Only one transition runs at a time.
 *
 * <p>The state is derived entirely from files, so after a crash the node resumes from the last
 * persisted step.
 */
public final class NodeDaemon implements NodeLifecycle, AutoCloseable {
  /** Timeout for init and join, as in Docker Swarm. */
  private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(20);

  /** Maximum time that an unlock request waits for the manager to be up to date. */
  private static final Duration UNLOCK_TIMEOUT = Duration.ofSeconds(10);

  /** Timeout for loading a restored or forced state, which can be large. */
  private static final Duration RESTORE_TIMEOUT = Duration.ofMinutes(5);

  private static final Logger LOG = LoggerFactory.getLogger(NodeDaemon.class);

  private final NodeEnvironment environment;
  private final MemberFiles files;
  private final ExecutorService executor =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("skep-lifecycle-", 0).factory());
  private final ReentrantLock transition = new ReentrantLock();
  private volatile @Nullable Member member;
  private volatile @Nullable LockedManager locked;
  private volatile @Nullable ClusterJoiner pendingJoin;
  private volatile @Nullable Thread joinThread;
  private volatile boolean leaving;
  private volatile String error = "";
  private volatile String dockerError = "";

  /** Creates the node daemon without starting it. Call {@link #resume} to start it. */
  public NodeDaemon(NodeEnvironment environment) {
    this.environment = environment;
    this.files = new MemberFiles(environment.data());
  }

  /**
   * Resumes the membership or pending join recorded in the data directory. Blocks briefly, or until
   * an interrupted {@code --force-new-cluster} is complete.
   *
   * @throws IOException if the data directory is corrupt; the message names the affected file
   */
  public void resume() throws IOException {
    files.cleanUp();
    Optional<NodeIdentity> lockedManager = files.lockedManager();
    if (lockedManager.isPresent()) {
      locked = new LockedManager(environment, files, lockedManager.get().node());
    } else if (files.isMember()) {
      startMember();
    } else {
      Optional<JoinAttempt> attempt = files.joinAttempt();
      if (attempt.isPresent()) {
        ClusterJoiner resumed = new ClusterJoiner(environment, files, attempt.get());
        pendingJoin = resumed;
        CompletableFuture.supplyAsync(() -> finishJoin(resumed), executor)
            .whenComplete((role, failure) -> {
              if (failure != null && !(Futures.unwrap(failure) instanceof LifecycleException)) {
                LOG.error("failed to join the cluster", failure);
              }
            });
      }
    }
  }

  private Member startMember() throws IOException {
    Member started = new Member(environment, files);
    member = started;
    started.start();
    LOG.atInfo()
        .addKeyValue("node", started.node())
        .addKeyValue("role", started.identity().role())
        .log("running as a member of cluster {}", started.identity().cluster());
    return started;
  }

  @Override
  public AuditLog auditLog() {
    return environment.auditLog();
  }

  @Override
  public NodeInfo info() {
    @Nullable LockedManager lockedManager = locked;
    if (lockedManager != null) {
      return lockedManager.info();
    }
    @Nullable Member currentMember = member;
    if (currentMember == null) {
      @Nullable ClusterJoiner joiner = pendingJoin;
      return joiner == null
          ? NodeInfo.outsideCluster(NodeInfo.State.INACTIVE, error, dockerError, environment.host())
          : NodeInfo.outsideCluster(
              NodeInfo.State.PENDING, joiner.lastError(), dockerError, environment.host());
    }
    Optional<RunningManager> manager = currentMember.manager();
    return new NodeInfo(
        state(currentMember),
        Optional.of(currentMember.node()),
        Optional.of(currentMember.identity().cluster()),
        Optional.of(currentMember.identity().role()),
        currentMember.record().advertiseHost(),
        manager.filter(RunningManager::isReady).isPresent(),
        manager.filter(RunningManager::isLeader).isPresent(),
        currentMember.error(),
        currentMember.error(),
        currentMember.managers(),
        environment.host().description().withHostname(currentMember.name()),
        environment.host().engineError(),
        currentMember.caCertificate(),
        manager.map(NodeDaemon::alarms).orElse(List.of()));
  }

  /** Returns the alarms with the names of their nodes, because the store knows only hostnames. */
  private static List<ManagerAlarm> alarms(RunningManager manager) {
    return manager.alarms().all().stream()
        .map(alarm ->
            manager
                .store()
                .state()
                .node(alarm.manager())
                .map(node -> new ManagerAlarm(node.id(), node.meta().name(), alarm.message()))
                .orElse(alarm))
        .toList();
  }

  private static NodeInfo.State state(Member currentMember) {
    if (!currentMember.error().isEmpty()) {
      return NodeInfo.State.ERROR;
    }
    return currentMember.manager().filter(manager -> !manager.isReady()).isPresent()
        ? NodeInfo.State.LOADING
        : NodeInfo.State.ACTIVE;
  }

  @Override
  public CompletionStage<Id> init(InitRequest request) {
    return transition(() -> {
      @Nullable Member currentMember = member;
      if (request.forceNewCluster() && currentMember != null) {
        MemberRecord changed = changedRecord(request.advertiseAddress(), request.dataPathAddress());
        boolean moves =
            !changed.apiAddress().equals(currentMember.record().apiAddress())
                || !changed
                    .dataPath()
                    .address()
                    .equals(currentMember.record().dataPath().address());
        Id node = forceNewCluster(currentMember, moves ? changed : currentMember.record());
        if (moves) {
          currentMember().announceAddresses(JOIN_TIMEOUT);
        }
        return node;
      }
      if (request.forceNewCluster()) {
        requireUnlocked();
      }
      requireNotMember();
      Id node = new ClusterBootstrap(environment, files).bootstrap(request);
      startFirstManager(JOIN_TIMEOUT);
      return node;
    });
  }

  private void startFirstManager(Duration timeout) throws IOException {
    try {
      Await.on(startMember().ready(), timeout);
    } catch (IOException | RuntimeException e) {
      // The cluster was never available, so remove it. The user can then correct the request and
      // retry.
      removeMembership();
      throw e;
    }
  }

  private Id forceNewCluster(Member currentMember, MemberRecord record) throws IOException {
    if (!currentMember.identity().isManager()) {
      throw LifecycleException.notManager();
    }
    if (currentMember.needsRecovery()) {
      throw LifecycleException.managerNotOpen(currentMember.error());
    }
    Id node = currentMember.node();
    currentMember.close();
    member = null;
    try {
      ForceNewCluster.begin(files, node);
      files.save(record);
    } finally {
      Member restarted = startMember();
      currentMember.remainingRecovery().ifPresent(restarted::acceptExpiredCertificates);
    }
    try {
      Await.on(currentMember().ready(), RESTORE_TIMEOUT);
    } catch (LifecycleException e) {
      throw e.reason() == Reason.TIMEOUT ? LifecycleException.forcedClusterTimeout() : e;
    }
    return node;
  }

  @Override
  public CompletionStage<Backup> backup() {
    return transition(() -> {
      ClusterState state = Await.on(manager().store().latest());
      String version = environment.host().description().skepVersion();
      return new Backup(environment.clock().instant(), version, files.clusterKey().text(), state);
    });
  }

  @Override
  public CompletionStage<Id> restore(Backup backup, RestoreRequest request) {
    return transition(() -> {
      requireNotMember();
      Id node = new BackupRestorer(environment, files, backup).restore(request);
      startFirstManager(RESTORE_TIMEOUT);
      return node;
    });
  }

  @Override
  public CompletionStage<Void> reconnect(SwarmReconnectRequest request) {
    return transition(
            () -> {
              MemberRecord changed =
                  changedRecord(request.advertiseAddress(), request.dataPathAddress());
              if (!currentMember().addressProblem(changed).isEmpty()) {
                throw new LifecycleException(
                    Reason.BAD_ADDRESS,
                    "this host no longer has its advertised address %s; restore it, or add --advertise-addr"
                        .formatted(changed.advertiseHost()));
              }
              if (request.address().isEmpty() && request.changesAddresses()) {
                changeAddresses(changed);
              } else {
                List<ManagerAddress> managers =
                    new ManagerDiscovery(environment, files)
                        .discover(request.address(), request.force());
                restartMember(changed.withManagers(managers));
                currentMember().renewIfManagerOrExpired();
              }
              return currentMember();
            })
        .thenAcceptAsync(
            restarted -> Await.on(restarted.sessionEstablished(), JOIN_TIMEOUT), executor);
  }

  /** Returns the member's record with new addresses. A clone must not replace its original. */
  private MemberRecord changedRecord(String advertise, String dataPath) {
    Member current = currentMember();
    if (!advertise.isBlank() && Boolean.TRUE.equals(current.record().ownAddress())) {
      ManagerAddressCheck.detectClone(current.record(), current.node())
          .ifPresent(problem -> {
            throw new LifecycleException(Reason.BAD_ADDRESS, problem);
          });
    }
    return MemberAddresses.change(current.record(), advertise, dataPath);
  }

  /** Restarts the member with new addresses, and goes back unless the leader accepts them. */
  private void changeAddresses(MemberRecord changed) throws IOException {
    MemberRecord previous = currentMember().record();
    try {
      restartMember(changed);
      currentMember().announceAddresses(JOIN_TIMEOUT);
    } catch (IOException e) {
      restartMember(previous);
      throw new LifecycleException(
          Reason.BAD_ADDRESS, "cannot change the address: " + e.getMessage());
    }
  }

  private void restartMember(MemberRecord record) throws IOException {
    // Close the member first, because its session could overwrite the new addresses.
    currentMember().close();
    try {
      files.save(record);
    } finally {
      startMember();
    }
  }

  @Override
  public CompletionStage<Node.Role> join(JoinRequest request) {
    CompletableFuture<Node.Role> joined =
        transition(
                () -> {
                  requireNotMember();
                  JoinAttempt attempt = JoinAttempt.of(request);
                  ClusterJoiner clusterJoiner = new ClusterJoiner(environment, files, attempt);
                  files.save(attempt);
                  error = "";
                  pendingJoin = clusterJoiner;
                  return clusterJoiner;
                })
            .thenApplyAsync(this::finishJoin, executor);
    // Only the response times out. A timeout on the original stage would prevent it from running.
    return joined
        .copy()
        .orTimeout(JOIN_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
        .exceptionallyCompose(failure ->
            CompletableFuture.failedStage(
                failure instanceof TimeoutException ? joinTimeout() : Futures.unwrap(failure)));
  }

  private LifecycleException joinTimeout() {
    @Nullable ClusterJoiner joiner = pendingJoin;
    return LifecycleException.joinTimeout(joiner == null ? "" : joiner.lastError());
  }

  /** Blocks until the join succeeds or is rejected. */
  private Node.Role finishJoin(ClusterJoiner clusterJoiner) {
    joinThread = Thread.currentThread();
    try {
      Node.Role role = clusterJoiner.run();
      transition.lock();
      try {
        Member joined = startMember();
        pendingJoin = null;
        error = "";
        dockerError = "";
        Await.on(
            role == Node.Role.MANAGER ? joined.ready() : joined.sessionEstablished(), JOIN_TIMEOUT);
        return role;
      } finally {
        transition.unlock();
      }
    } catch (LifecycleException rejection) {
      if (member == null) {
        failJoin(rejection);
      }
      throw rejection;
    } catch (IOException e) {
      LifecycleException failure =
          new LifecycleException(Reason.CANNOT_SERVE, String.valueOf(e.getMessage()));
      failJoin(failure);
      throw failure;
    } catch (InterruptedException e) {
      throw new LifecycleException(Reason.NOT_MEMBER, "the join was canceled");
    } finally {
      joinThread = null;
    }
  }

  private void failJoin(LifecycleException failure) {
    LOG.warn("failed to join the cluster: {}", failure.getMessage());
    abandonJoin(String.valueOf(failure.getMessage()), failure.dockerMessage());
  }

  private void abandonJoin(String message, String dockerMessage) {
    error = message;
    dockerError = dockerMessage;
    pendingJoin = null;
    try {
      files.deleteJoinAttempt();
    } catch (IOException e) {
      LOG.error("failed to delete the pending join attempt: {}", e.toString());
    }
  }

  @Override
  public CompletionStage<Void> leave(boolean force) {
    @Nullable Thread running = joinThread;
    if (member == null && pendingJoin != null && running != null) {
      running.interrupt();
      LOG.info("join canceled by a request to leave the cluster");
      abandonJoin("", "");
      return CompletableFuture.runAsync(() -> {}, executor);
    }
    return transition(
            () -> {
              @Nullable Member currentMember = member;
              @Nullable LockedManager lockedManager = locked;
              leaving = true;
              try {
                if (lockedManager != null) {
                  lockedManager.prepareToLeave(force);
                } else if (currentMember != null) {
                  new GracefulLeave(currentMember).prepare(force);
                } else {
                  throw LifecycleException.notMember();
                }
                removeMembership();
              } finally {
                leaving = false;
              }
              return true;
            })
        .thenAccept(done -> {});
  }

  /**
   * Returns whether this node is trying to leave the cluster. It is true before the node asks for
   * permission, so two nodes that leave together cannot both rely on the other's copy of an image.
   */
  public boolean isLeaving() {
    return leaving;
  }

  /** Stops the member and deletes its files. */
  private void removeMembership() throws IOException {
    closeComponents();
    member = null;
    locked = null;
    files.remove();
    LOG.info("this node is no longer part of a cluster");
  }

  private void closeComponents() {
    Optional.ofNullable(locked).ifPresent(LockedManager::close);
    Optional.ofNullable(member).ifPresent(Member::close);
  }

  @Override
  public CompletionStage<Void> unlock(UnlockKey key) {
    return transition(
            () -> {
              @Nullable LockedManager lockedManager = locked;
              if (lockedManager == null) {
                throw currentMember().identity().isManager()
                    ? LifecycleException.notLocked()
                    : LifecycleException.notManager();
              }
              lockedManager.unlockFiles(key);
              lockedManager.close();
              Member started = startMember();
              locked = null;
              return started;
            })
        .thenCompose(started ->
            started
                .ready()
                .toCompletableFuture()
                .copy()
                .completeOnTimeout(null, UNLOCK_TIMEOUT.toSeconds(), TimeUnit.SECONDS));
  }

  @Override
  public CompletionStage<Void> updateKeyFiles() {
    return CompletableFuture.runAsync(
        () -> {
          try {
            manager().keyFiles().update();
          } catch (IOException e) {
            throw new LifecycleException(
                Reason.CANNOT_SERVE,
                "the autolock setting was changed, but this manager cannot update its key files"
                    + " and will retry: "
                    + e.getMessage());
          }
        },
        executor);
  }

  @Override
  public CompletionStage<String> joinToken(Node.Role role) {
    return CompletableFuture.supplyAsync(
        () -> {
          RunningManager manager = manager();
          return new JoinTokens(manager.access(), manager.cipher()).token(role);
        },
        executor);
  }

  @Override
  public CompletionStage<NetworkProbeView> probePeers() {
    return currentMember().agent().probePeers();
  }

  @Override
  public void acceptExpiredCertificates(Duration duration) {
    currentMember().acceptExpiredCertificates(duration);
  }

  @Override
  public Optional<MetricHistory> history() {
    return currentMember().agent().history();
  }

  @Override
  public UsageMeter usage() {
    return currentMember().agent().usage();
  }

  @Override
  public List<DiskUsageView.Disk> disks() {
    return currentMember().agent().disks();
  }

  @Override
  public CompletionStage<DiskUsageView> diskUsage() {
    return currentMember().agent().diskUsage();
  }

  @Override
  public Optional<LogArchive> logArchive() {
    return currentMember().agent().logArchive();
  }

  @Override
  public LogArchiver logArchiver() {
    try {
      return currentMember().agent().logArchiver();
    } catch (LifecycleException _) {
      // The archive is part of the membership data.
      return LogArchiver.NONE;
    }
  }

  @Override
  public Optional<ProxyTraffic> traffic() {
    return currentMember().agent().traffic();
  }

  @Override
  public Optional<AutoscaleView> autoscaleStatus(Id service) {
    return manager().tasks().autoscaleStatus(service);
  }

  @Override
  public RouteTrafficView routeTraffic() {
    return manager().tasks().routeTraffic();
  }

  @Override
  public Optional<VolumeView.MoveStatus> moveStatus(String volume) {
    return manager().tasks().moveStatus(volume);
  }

  @Override
  public NodeStatusView localStatus() {
    return currentMember().localStatus();
  }

  @Override
  public ClusterAccess cluster() {
    return manager().access();
  }

  @Override
  public NodeTunnels tunnels() {
    manager();
    return currentMember().tunnels();
  }

  @Override
  public DataTickets dataTickets() {
    return (first, second) -> {
      Member current = currentMember();
      ManagerAddress self = new ManagerAddress(current.node(), current.record().apiAddress());
      return DataTicketIssuer.issue(
          manager().store().state(), self, first, second, environment.random());
    };
  }

  @Override
  public DataConnector dataConnector() {
    return ticket -> {
      @Nullable Member current = member;
      if (current == null) {
        throw new IOException("this node is not part of a cluster");
      }
      return current.dataConnector().open(ticket);
    };
  }

  private void requireUnlocked() {
    if (locked != null) {
      throw LifecycleException.locked();
    }
  }

  private Member currentMember() {
    requireUnlocked();
    @Nullable Member currentMember = member;
    if (currentMember == null) {
      throw LifecycleException.notInCluster();
    }
    return currentMember;
  }

  private RunningManager manager() {
    Member currentMember = currentMember();
    RunningManager manager =
        currentMember
            .manager()
            .orElseThrow(() ->
                currentMember.identity().isManager()
                    ? LifecycleException.managerNotOpen(currentMember.error())
                    : LifecycleException.notManager());
    manager.checkReady();
    return manager;
  }

  private void requireNotMember() {
    if (locked != null || member != null) {
      throw LifecycleException.alreadyMember();
    }
    if (pendingJoin != null) {
      throw LifecycleException.joinInProgress();
    }
  }

  /** A state transition. It may block, and only one runs at a time. */
  private interface Transition<T> {
    T run() throws IOException;
  }

  private <T> CompletableFuture<T> transition(Transition<T> step) {
    return CompletableFuture.supplyAsync(
        () -> {
          transition.lock();
          try {
            return step.run();
          } catch (IOException e) {
            throw new LifecycleException(Reason.CANNOT_SERVE, String.valueOf(e.getMessage()));
          } finally {
            transition.unlock();
          }
        },
        executor);
  }

  @Override
  public List<String> waitingPinnedTasks() {
    return agent().map(NodeAgent::waitingPinnedTasks).orElse(List.of());
  }

  @Override
  public List<String> startPinnedTasks() {
    return agent().map(NodeAgent::startPinnedTasks).orElse(List.of());
  }

  /** Returns the running agent, which a locked manager also has. */
  private Optional<NodeAgent> agent() {
    return Optional.ofNullable(member)
        .map(Member::agent)
        .or(() -> Optional.ofNullable(locked).map(LockedManager::agent));
  }

  /** See {@link NodeAgent#handOverAddresses}. It needs no quorum. */
  public void handOverAddresses() {
    agent().ifPresent(NodeAgent::handOverAddresses);
  }

  /**
   * Prepares the cluster for a planned exit of the daemon, before {@link #close}. For a shutdown,
   * the managers stop and replace the node's tasks. Blocks for at most two minutes.
   */
  public void depart(Node.Departure.Kind kind) throws InterruptedException {
    if (kind == Node.Departure.Kind.SHUTDOWN) {
      handOverAddresses();
    }
    @Nullable Member currentMember = member;
    if (currentMember != null) {
      currentMember.depart(kind);
    }
  }

  /**
   * Stops the node's components and blocks until they have stopped. The node remains a cluster
   * member, and its tasks keep running.
   */
  @Override
  public void close() {
    @Nullable Thread running = joinThread;
    if (running != null) {
      running.interrupt();
    }
    closeComponents();
    executor.shutdownNow();
  }
}
