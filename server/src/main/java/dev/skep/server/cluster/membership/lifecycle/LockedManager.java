package dev.skep.server.cluster.membership.lifecycle;

import dev.skep.api.Id;
import dev.skep.api.util.TokenBucket;
import dev.skep.api.value.UnlockKey;
import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.cluster.membership.LifecycleException.Reason;
import dev.skep.server.cluster.membership.LocalHost;
import dev.skep.server.cluster.membership.MemberFiles;
import dev.skep.server.cluster.membership.MemberRecord;
import dev.skep.server.cluster.membership.NodeAgent;
import dev.skep.server.cluster.membership.NodeEnvironment;
import dev.skep.server.cluster.membership.NodeInfo;
import dev.skep.server.cluster.membership.enrollment.ManagerAddressCheck;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A manager that is waiting for its unlock key. Only the agent runs, without a session, as on a
 * node that cannot reach any manager. Containers therefore keep their DNS and load balancing.
 */
final class LockedManager implements AutoCloseable {
  /** Number of wrong keys that are checked without delay, which allows for typing errors. */
  private static final int ATTEMPT_BURST = 5;

  /** Minimum interval between further attempts. */
  private static final Duration ATTEMPT_INTERVAL = Duration.ofSeconds(5);

  private static final Logger LOG = LoggerFactory.getLogger(LockedManager.class);

  private final MemberFiles files;
  private final LocalHost host;
  private final String address;
  private final NodeAgent agent;
  private final TokenBucket attempts =
      new TokenBucket(ATTEMPT_INTERVAL, ATTEMPT_BURST, System.nanoTime());
  private final AtomicBoolean closed = new AtomicBoolean();

  /**
   * Starts the agent.
   *
   * @throws IOException if a file is corrupt; the message names the file
   */
  LockedManager(NodeEnvironment environment, MemberFiles files, Id node) throws IOException {
    MemberRecord record = files.record();
    if (ManagerAddressCheck.detectClone(record, node).isPresent()) {
      // A clone must not start duplicates of the original host's tasks.
      files.deleteAssignments();
    }
    this.files = files;
    this.host = environment.host();
    this.address = record.advertiseHost();
    this.agent = environment.agents().start(node, files.assignments(), record.dataPath(), () -> {});
    LOG.warn("this manager is locked; run 'skep swarm unlock' to start it");
  }

  NodeAgent agent() {
    return agent;
  }

  NodeInfo info() {
    return NodeInfo.locked(address, host);
  }

  /**
   * Unlocks the key files and verifies that they are readable.
   *
   * @throws LifecycleException if the key is wrong, or if there were too many attempts
   * @throws IOException if a file is corrupt; the message names the file
   */
  void unlockFiles(UnlockKey key) throws IOException {
    if (!attempts.tryConsume(System.nanoTime())) {
      throw new LifecycleException(
          Reason.RATE_LIMITED,
          "too many failed attempts to unlock the swarm; try again in "
              + ATTEMPT_INTERVAL.toSeconds()
              + " seconds");
    }
    if (!files.unlock(key)) {
      LOG.warn("rejected a wrong unlock key");
      String message = "swarm could not be unlocked: invalid key provided";
      throw new LifecycleException(
          Reason.WRONG_UNLOCK_KEY,
          message + "; if the key was rotated while this manager was down, use the previous key",
          message);
    }
    files.credentials();
  }

  /**
   * Stops the tasks before this node leaves the cluster.
   *
   * @throws LifecycleException unless forced, because the effect on the quorum is unknown
   */
  void prepareToLeave(boolean force) {
    if (!force) {
      throw new LifecycleException(
          Reason.LEAVE_REJECTED,
          "Swarm is encrypted and locked. Please unlock it first or use `--force` to ignore this"
              + " message.");
    }
    agent.handOverAddresses();
    GracefulLeave.drain(agent);
  }

  /** Stops the agent. Its tasks keep running. */
  @Override
  public void close() {
    if (!closed.getAndSet(true)) {
      agent.close();
    }
  }
}
