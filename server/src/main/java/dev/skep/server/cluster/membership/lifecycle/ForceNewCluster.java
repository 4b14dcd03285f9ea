package dev.skep.server.cluster.membership.lifecycle;

import dev.skep.admission.node.ManagerAdmission;
import dev.skep.api.Id;
import dev.skep.server.cluster.membership.Await;
import dev.skep.server.cluster.membership.MemberFiles;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.store.atomix.AtomixStore;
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

/**
 * Implements {@code --force-new-cluster}, which recovers a cluster from one manager after the
 * others are permanently lost. All methods block.
 */
final class ForceNewCluster {
  private ForceNewCluster() {}

  /**
   * Makes this manager the only Raft member. Its store must be closed.
   *
   * @throws IOException if the store's files cannot be accessed
   */
  static void prepare(MemberFiles files, Id self) throws IOException {
    AtomixStore.forceNewCluster(withoutPeers(self, files.store()));
    files.save(files.record().withPeers(List.of()));
  }

  /** Returns the settings of a store that rejects all connections to and from other managers. */
  static StoreSettings withoutPeers(Id self, Path directory) {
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

  /** Demotes all other managers. They remain workers until they rejoin or are promoted again. */
  static void demoteOtherManagers(ClusterAccess access, Id self) {
    Await.on(
        access.submit(
            "force-new-cluster",
            (state, request) -> ManagerAdmission.demoteOthers(state, request, self)));
  }
}
