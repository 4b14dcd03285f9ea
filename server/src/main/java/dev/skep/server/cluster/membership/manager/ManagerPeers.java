package dev.skep.server.cluster.membership.manager;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.pki.NodeIdentity;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.CommitResult;
import dev.skep.api.store.Leadership;
import dev.skep.api.store.Store;
import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.server.cluster.membership.MemberRecord;
import dev.skep.server.cluster.membership.MemberRecordFile;
import dev.skep.server.cluster.membership.enrollment.EnrollmentService;
import dev.skep.server.cluster.pki.ClusterTls;
import dev.skep.server.cluster.pki.ExpiredCertificates;
import dev.skep.store.atomix.transport.AddressBook;
import dev.skep.store.atomix.transport.PeerVerifier;
import java.net.InetSocketAddress;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Resolves the Raft addresses of the other managers and authorizes them as peers. It uses the
 * cluster state when available, and the persisted member record before that.
 */
final class ManagerPeers implements AddressBook, PeerVerifier {
  private final Id cluster;
  private final MemberRecordFile record;
  private final ClusterTls tls;
  private volatile @Nullable Store store;

  ManagerPeers(Id cluster, MemberRecordFile record, ClusterTls tls) {
    this.tls = tls;
    this.cluster = cluster;
    this.record = record;
  }

  /**
   * Starts resolving peers from the cluster state instead of the member record. Called once the
   * store is open.
   */
  void attachStore(Store openStore) {
    store = openStore;
    tls.followCommittedRoot(
        () -> state().flatMap(ClusterState::cluster).map(found -> found.trust().caCertificate()));
  }

  /** Persists the peer addresses if a commit has changed a manager. */
  void committed(CommitResult committed) {
    if (changesManagers(committed)) {
      savePeers();
    }
  }

  /** Persists the peer addresses from the latest state. May be called from any thread. */
  void savePeers() {
    record.update(
        current -> state().map(EnrollmentService::peers).map(current::withPeers).orElse(current));
  }

  /** Returns whether a commit changes a current or former manager. */
  static boolean changesManagers(CommitResult committed) {
    return committed.changes().stream()
        .anyMatch(change ->
            switch (change) {
              case Change.Updated(Node before, Node after) ->
                  before.manager() != null || after.manager() != null;
              default -> change.resource() instanceof Node node && node.manager() != null;
            });
  }

  @Override
  public Optional<InetSocketAddress> addressOf(String peer) {
    Id id = Id.parse(peer);
    return state()
        .flatMap(state -> state.node(id))
        .flatMap(node -> Optional.ofNullable(node.manager()))
        .map(Node.Manager::raftAddress)
        .or(() -> savedAddress(id))
        .map(text -> HostPort.parse(text, 0))
        .map(address -> InetSocketAddress.createUnresolved(address.host(), address.port()));
  }

  private Optional<String> savedAddress(Id id) {
    return record.get().peers().stream()
        .filter(peer -> peer.node().equals(id))
        .map(MemberRecord.RaftPeer::address)
        .findFirst();
  }

  @Override
  public String verify(List<X509Certificate> chain) throws CertificateException {
    NodeIdentity peer = NodeIdentity.of(chain.getFirst());
    if (!peer.isManager() || !peer.cluster().equals(cluster)) {
      throw new CertificateException("node " + peer.node() + " is not a manager of this cluster");
    }
    if (tls.rootsOf(chain).isEmpty()) {
      throw new CertificateException(
          "the root CA of the certificate of node " + peer.node() + " was replaced");
    }
    if (!record.get().allowsAsManager(peer.node(), chain.getFirst())) {
      throw ExpiredCertificates.notLatest(peer.node());
    }
    // Reject the peer only if the local state is up to date. A manager that joined recently may be
    // needed for the quorum, or may be the leader that sends the missing entries. Accepting it is
    // safe, because only Raft members count toward the quorum.
    if (isUpToDate() && isNotManager(peer.node())) {
      throw new CertificateException("node " + peer.node() + " is no longer a manager");
    }
    return peer.node().toString();
  }

  private boolean isUpToDate() {
    @Nullable Store openStore = store;
    return openStore != null && isUpToDate(openStore.leadership().view(), openStore.state().term());
  }

  /**
   * Returns whether the state has reached the current leader's term, in which case it includes
   * everything that was committed in earlier terms.
   */
  static boolean isUpToDate(Leadership.View view, long stateTerm) {
    return view.leader().isPresent() && stateTerm == view.term();
  }

  private boolean isNotManager(Id id) {
    return state().filter(state -> MembershipChange.isNotManager(state, id)).isPresent();
  }

  private Optional<ClusterState> state() {
    @Nullable Store openStore = store;
    return Optional.ofNullable(openStore)
        .map(Store::state)
        .filter(state -> state.cluster().isPresent());
  }
}
