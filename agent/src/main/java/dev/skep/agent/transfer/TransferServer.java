package dev.skep.agent.transfer;

import dev.skep.agent.data.DataConnector;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.runtime.SpareFiles;
import dev.skep.agent.runtime.VolumeStore;
import dev.skep.api.wire.agent.AssignedVolume;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends and receives this node's volumes. It listens on a Unix socket that only the daemon's user
 * can open, and that managers reach through a tunnel. Each connection has its own threads.
 */
public final class TransferServer implements AutoCloseable {
  /** Far above the number of moves that a node takes part in at the same time. */
  private static final int MAX_SESSIONS = 64;

  private static final Duration ACCEPT_RETRY_DELAY = Duration.ofSeconds(1);
  private static final Logger LOG = LoggerFactory.getLogger(TransferServer.class);

  private final ServerSocketChannel listener;
  private final Path directory;
  private final VolumeLocator volumes;
  private final DataConnector connector;
  private final int diskLimit;
  private final Set<TransferSession> sessions = ConcurrentHashMap.newKeySet();

  /** The writer of each copy, by the volume's name. */
  private final Map<String, CopyWriter> writers = new ConcurrentHashMap<>();

  private final CaptureLocks captureLocks = new CaptureLocks();
  private final CaptureSweeper captureSweeper = new CaptureSweeper(this);
  private final SpareFiles spareFiles = new SpareFileCleaner(this);
  private final Freezer freezer;

  private final ReentrantLock engineChanges = new ReentrantLock();
  private final Thread sweeper =
      Thread.ofPlatform().daemon().name("skep-volume-sweeper").unstarted(new LeftoverSweeper(this));

  private volatile @Nullable HostPrograms programs;

  private TransferServer(
      ServerSocketChannel listener,
      Path directory,
      VolumeLocator volumes,
      DataConnector connector,
      int diskLimit) {
    this.connector = connector;
    this.listener = listener;
    this.directory = directory;
    this.volumes = volumes;
    this.diskLimit = diskLimit;
    this.freezer = new Freezer(directory.resolve("paused"));
  }

  /**
   * Starts listening, and replaces the socket of a previous process. It thaws any containers that
   * the process has left frozen.
   *
   * @param socket a path in a directory that has no other use, and that is created if necessary
   * @param connector connects to the other node of a pass
   * @param diskLimit the usage in percent at which disk pressure begins, or 0 if it is disabled
   */
  public static TransferServer listen(
      Path socket, VolumeLocator volumes, DataConnector connector, int diskLimit)
      throws IOException {
    Path directory = Files.createDirectories(socket.resolveSibling(""));
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx------"));
    Files.deleteIfExists(socket);
    ServerSocketChannel listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    try {
      listener.bind(UnixDomainSocketAddress.of(socket));
    } catch (IOException e) {
      listener.close();
      throw e;
    }
    TransferServer server = new TransferServer(listener, directory, volumes, connector, diskLimit);
    Thread.startVirtualThread(server::accept);
    server.sweeper.start();
    return server;
  }

  /**
   * Starts deleting the captures that are no longer wanted.
   *
   * @param assigned returns the leader's latest instructions for this node's volumes
   */
  public void sweepCaptures(Supplier<List<AssignedVolume>> assigned) {
    captureSweeper.start(assigned);
  }

  /** Returns the files of captures and copies that the node can delete if it needs the space. */
  public SpareFiles spareFiles() {
    return spareFiles;
  }

  private void accept() {
    while (listener.isOpen()) {
      try {
        start(new TransferLink(listener.accept()));
      } catch (IOException e) {
        if (listener.isOpen()) {
          LOG.warn("cannot accept a volume transfer: {}", e.toString());
          try {
            Thread.sleep(ACCEPT_RETRY_DELAY);
          } catch (InterruptedException _) {
            return;
          }
        }
      }
    }
  }

  private void start(TransferLink link) {
    if (sessions.size() >= MAX_SESSIONS) {
      LOG.warn("rejected a volume transfer, because {} are running", MAX_SESSIONS);
      link.close();
      return;
    }
    TransferSession session = new TransferSession(this, link);
    sessions.add(session);
    // The thread makes long native calls, and its programs must not outlive it.
    Thread.ofPlatform()
        .daemon()
        .name("skep-transfer")
        .start(() -> {
          try {
            session.run();
          } finally {
            sessions.remove(session);
          }
        });
  }

  VolumeLocator volumes() {
    return volumes;
  }

  DataConnector connector() {
    return connector;
  }

  Map<String, CopyWriter> writers() {
    return writers;
  }

  CaptureLocks captureLocks() {
    return captureLocks;
  }

  interface EngineChange {
    void apply(VolumeStore store) throws IOException, RuntimeFailure, InterruptedException;
  }

  /** Creates or deletes volumes. Changes take turns, so that a repeat waits for the first call. */
  void withEngine(EngineChange change) throws IOException, RuntimeFailure, InterruptedException {
    engineChanges.lockInterruptibly();
    try (VolumeStore store = volumes.connect()) {
      change.apply(store);
    } finally {
      engineChanges.unlock();
    }
  }

  CaptureSweeper captureSweeper() {
    return captureSweeper;
  }

  Freezer freezer() {
    return freezer;
  }

  DiskBudget budget(Path path) {
    return new DiskBudget(path, diskLimit);
  }

  HostPrograms programs() throws IOException {
    HostPrograms current = programs;
    if (current == null || !current.isCurrent()) {
      current = new HostPrograms(HostPrograms.SEARCH_PATH);
      programs = current;
    }
    return current;
  }

  Sandbox sandbox(Path volume, boolean writable, boolean live)
      throws IOException, InterruptedException {
    return new Sandbox(programs(), directory, volume, writable, live);
  }

  /** Stops listening, and stops all passes. */
  @Override
  public void close() throws IOException {
    listener.close();
    sweeper.interrupt();
    captureSweeper.close();
    sessions.forEach(TransferSession::abort);
  }
}
