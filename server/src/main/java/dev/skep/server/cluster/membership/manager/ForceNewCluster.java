package dev.skep.server.cluster.membership.manager;

import dev.skep.admission.decision.Request;
import dev.skep.admission.restore.RestoreAdmission;
import dev.skep.api.Id;
import dev.skep.server.cluster.membership.MemberFiles;
import dev.skep.server.cluster.membership.MemberRecordFile;
import dev.skep.server.cluster.membership.NodeEnvironment;
import dev.skep.store.atomix.AtomixStore;
import dev.skep.store.atomix.StoreRebuild;
import dev.skep.store.atomix.StoreSettings;
import dev.skep.store.atomix.transport.PeerTransport;
import dev.skep.store.atomix.transport.RejectionLogger;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@code --force-new-cluster}, which recovers a cluster from one manager after the
 * others are permanently lost. All methods block.
 *
 * <p>The command only {@linkplain #begin records} the decision. Every start of the manager first
 * {@linkplain #completeIfPending completes} it, so neither a timeout nor a crash can skip a step.
 */
public final class ForceNewCluster {
  private static final Logger LOG = LoggerFactory.getLogger(ForceNewCluster.class);

  private ForceNewCluster() {}

  /**
   * Records that this manager becomes the only one. Its store must be closed. If this method throws
   * an exception, the cluster has not been forced.
   *
   * @throws IOException if the store's files cannot be accessed
   */
  public static void begin(MemberFiles files, Id self) throws IOException {
    if (StoreRebuild.isPending(files.store())) {
      return;
    }
    try {
      AtomixStore.forceNewCluster(withoutPeers(self, files.store()));
    } catch (IOException | RuntimeException e) {
      if (!StoreRebuild.isPending(files.store())) {
        throw e;
      }
      LOG.warn("failed to force a new cluster; will retry: {}", e.getMessage());
    }
  }

  /**
   * Replaces the store of a forced cluster with one that accounts for the lost commits. The store
   * must be closed.
   *
   * @throws IOException if that fails; it can be repeated
   */
  static void completeIfPending(
      NodeEnvironment environment, MemberFiles files, MemberRecordFile record, Id self)
      throws IOException {
    if (!StoreRebuild.isPending(files.store())) {
      return;
    }
    LOG.info("completing the forced new cluster");
    record.update(current -> current.withPeers(List.of()));
    Id id = Id.random(environment.random());
    try {
      StoreRebuild.complete(
          withoutPeers(self, files.store()),
          state ->
              RestoreAdmission.forceNewCluster(
                  state,
                  new Request(id, environment.clock().instant(), "force-new-cluster"),
                  self));
    } catch (IOException | RuntimeException e) {
      throw new IOException(
          "the forced new cluster is not complete yet, and skepd will retry: " + e.getMessage(), e);
    }
  }

  /** Returns the settings of a store that rejects all connections to and from other managers. */
  public static StoreSettings withoutPeers(Id self, Path directory) {
    PeerTransport.Settings noPeers =
        new PeerTransport.Settings(
            self.toString(),
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            peer -> Optional.empty(),
            () -> {
              throw new GeneralSecurityException("peer connections are disabled during a recovery");
            },
            chain -> {
              throw new CertificateException("peer connections are disabled during a recovery");
            },
            RejectionLogger.create());
    return StoreSettings.defaults(self, directory, noPeers);
  }
}
