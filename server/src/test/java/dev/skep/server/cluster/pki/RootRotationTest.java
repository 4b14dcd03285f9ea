package dev.skep.server.cluster.pki;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Request;
import dev.skep.admission.node.RotationAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Node;
import dev.skep.api.pki.CaPin;
import dev.skep.api.pki.CertificateChains;
import dev.skep.api.pki.ClusterTrustManager;
import dev.skep.api.pki.NodeIdentity;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.InMemoryStore;
import dev.skep.api.wire.rest.CaView;
import dev.skep.server.cluster.membership.MemberRecord;
import dev.skep.server.cluster.membership.MemberRecord.RaftPeer;
import dev.skep.server.ops.view.CaViews;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import org.junit.jupiter.api.Test;

/** Tests the decisions and the certificate chains of a root rotation, without any connection. */
class RootRotationTest {
  private static final Id LEADER = Samples.id("m1");

  private final SecureRandom random = new SecureRandom();
  private final EnvelopeCipher cipher = new EnvelopeCipher(ClusterKey.generate(random), random);
  private final InMemoryStore store =
      new InMemoryStore(LEADER, InstantSource.system(), Runnable::run);
  private final ClusterCa first = ClusterCa.create(Instant.now(), random);

  RootRotationTest() {
    Cluster sample = Samples.cluster();
    Cluster.Trust trust =
        sample
            .trust()
            .withCaCertificate(Pem.of(first.root()))
            .withCaKey(cipher.encrypt(Pem.of(first.key())));
    commit(new Mutation.Put(sample.withTrust(trust)));
    add("m1", Node.Role.MANAGER);
  }

  @Test
  void rotationFinishesWhenAllNodesHaveRenewed() {
    add("w1", Node.Role.WORKER);
    Cluster.Trust before = trust();
    start();
    renew("m1");

    assertThat(RotationAdmission.isComplete(store.state())).isFalse();
    assertThat(view().lagging()).extracting(CaView.Member::hostname).containsExactly("w1");
    assertThat(trust().caCertificate()).isEqualTo(before.caCertificate());
    renew("w1");
    String desired = view().desiredCertificate();
    submit(RotationAdmission::finishIfComplete);

    assertThat(trust().rotation()).isNull();
    assertThat(trust().caCertificate()).isEqualTo(desired);
    assertThat(trust().workerSecret()).isNotEqualTo(before.workerSecret());
    assertThat(trust().managerSecret()).isNotEqualTo(before.managerSecret());
    assertThat(view().trustingReplacedRoot()).hasSize(2);
  }

  @Test
  void forcedFinishExcludesOnlyNodesThatAreDown() {
    add("w1", Node.Role.WORKER);
    assertThatThrownBy(() -> submit(RotationAdmission::finish))
        .hasMessageContaining("no root rotation");
    start();
    renew("m1");

    assertThatThrownBy(() -> submit(RotationAdmission::finish)).hasMessageContaining("yet: w1;");
    markDown("w1");
    submit(RotationAdmission::finish);

    assertThat(view().excluded()).extracting(CaView.Member::hostname).containsExactly("w1");
    start();
    renew("m1");
    assertThat(RotationAdmission.isComplete(store.state())).as("the next rotation").isTrue();
  }

  @Test
  void forcedFinishKeepsTheQuorum() {
    add("m2", Node.Role.MANAGER);
    start();
    renew("m1");
    markDown("m2");

    assertThatThrownBy(() -> submit(RotationAdmission::finish))
        .hasMessageContaining("quorum without m2");
  }

  @Test
  void unfinishedRotationsAreLimitedSoThatTheTrustedRootStaysInTheChain() throws Exception {
    for (int i = 0; i < 5; i++) {
      start();
    }

    assertThatThrownBy(this::start).hasMessageContaining("too many unfinished");
    verify(first.root(), issue().chain());
  }

  @Test
  void earlierRootsVerifyManagersForFiveRotations() throws Exception {
    List<X509Certificate> roots = new ArrayList<>(List.of(first.root()));
    for (int i = 0; i < 6; i++) {
      verify(first.root(), issue().chain());
      rotate();
      roots.add(Pem.certificate(trust().caCertificate()));
    }

    List<X509Certificate> chain = issue().chain();
    assertThat(chain).hasSize(CertificateChains.MAX_LENGTH);
    for (X509Certificate root : roots.subList(1, roots.size())) {
      verify(root, chain);
    }
  }

  @Test
  void replacedRootCannotAuthenticateWithAnyChain() throws Exception {
    Credentials old = issue();
    rotate();
    Credentials current = issue();
    List<X509Certificate> borrowed = new ArrayList<>(current.chain());
    borrowed.set(0, old.certificate());
    List<X509Certificate> reversed =
        List.of(
            old.certificate(),
            first.root(),
            first.crossSign(current.root(), random),
            current.root());

    for (List<X509Certificate> chain : List.of(old.chain(), borrowed, reversed)) {
      assertThatThrownBy(() -> verify(current.root(), chain)).hasMessageContaining("not signed by");
    }
  }

  @Test
  void nodeCertificateCannotActAsIntermediate() throws Exception {
    Credentials node = issue();
    Credentials forged =
        issue(new ClusterCa(node.certificate(), node.key()), List.of(node.certificate()));

    assertThatThrownBy(() ->
            verify(first.root(), List.of(forged.certificate(), node.certificate(), first.root())))
        .hasMessageContaining("not signed by");
  }

  @Test
  void managerStopsTrustingReplacedRootBeforeItsNextRenewal() throws Exception {
    Credentials old = issue();
    start();
    Credentials renewed = issue();
    ClusterTls tls = new ClusterTls(() -> renewed);
    tls.followCommittedRoot(() -> Optional.of(trust().caCertificate()));
    assertThat(tls.rootsOf(old.chain())).isPresent();

    renew("m1");
    submit(RotationAdmission::finish);

    assertThat(tls.rootsOf(old.chain())).isEmpty();
    assertThat(tls.rootsOf(renewed.chain()).orElseThrow())
        .extracting(Node.Tls::issuer, Node.Tls::trustRoot)
        .containsExactly(CaPin.of(renewed.issuer()), CaPin.of(first.root()));
  }

  @Test
  void recoveringNodeConnectsOnlyToTheLatestExpiredCertificateOfAManager() throws Exception {
    Credentials own = issue();
    Instant latest = Instant.now().minus(Duration.ofDays(100)).truncatedTo(ChronoUnit.SECONDS);
    List<RaftPeer> peers = List.of(new RaftPeer(LEADER, "m1:2", latest));
    MemberRecord record = new MemberRecord("", "", "", "", "", List.of(), peers, null);
    ClusterTls tls = new ClusterTls(() -> own, record::allowsAsManager);
    tls.acceptExpiredFor(Duration.ofHours(1));

    connect(tls, latest);

    assertThatThrownBy(() -> connect(tls, latest.minusSeconds(1)))
        .hasMessageContaining("not the latest one");
  }

  /** Verifies a manager whose certificate was valid for one day. */
  private void connect(ClusterTls tls, Instant validFrom) throws Exception {
    X509Certificate expired =
        TestCertificateAuthority.reissue(
            first, issue().certificate(), validFrom, validFrom.plus(Duration.ofDays(1)));
    tls.clientTrustManager()
        .checkServerTrusted(new X509Certificate[] {expired, first.root()}, "EC");
  }

  @Test
  void handshakeKeepsItsKeyIfCredentialsAreRenewed() throws Exception {
    List<Credentials> credentials = new ArrayList<>(List.of(issue()));
    NodeKeyManager keys = new NodeKeyManager(credentials::getLast);
    String alias = keys.chooseServerAlias("EC", null, null);

    credentials.add(issue());
    String next = keys.chooseServerAlias("EC", null, null);

    assertThat(keys.getPrivateKey(alias)).isEqualTo(credentials.getFirst().key());
    assertThat(keys.getCertificateChain(alias)[0]).isEqualTo(credentials.getFirst().certificate());
    assertThat(keys.getPrivateKey(next)).isEqualTo(credentials.getLast().key());
  }

  @Test
  void customRootIsValidated() throws Exception {
    ClusterCa custom = ClusterCa.create(Instant.now(), random);
    ClusterCa expiring = ClusterCa.create(Instant.now().minus(Duration.ofDays(7200)), random);
    String root = Pem.of(custom.root());
    String key = Pem.of(custom.key());
    Credentials node = issue();

    assertRejected("", key, "the signing CA cert must also be provided");
    assertRejected(root, "", "the signing CA key is missing");
    assertRejected("text", key, "expected one certificate");
    assertRejected(root, key.substring(0, 80), "unencrypted ECDSA private key");
    assertRejected(root, Pem.of(first.key()), "does not match");
    assertRejected(Pem.of(node.certificate()), Pem.of(node.key()), "must be self-signed");
    assertRejected(Pem.of(expiring.root()), Pem.of(expiring.key()), "expires too soon");
    assertRejected(Pem.of(first.root()), Pem.of(first.key()), "already used this CA key");
    assertThat(newRoot(root, key).rotation().caCertificate()).isEqualTo(root);
  }

  private void assertRejected(String certificate, String key, String message) {
    assertThatThrownBy(() -> newRoot(certificate, key))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(message);
  }

  private static void verify(X509Certificate root, List<X509Certificate> chain)
      throws CertificateException {
    ClusterTrustManager.of(_ -> root)
        .checkServerTrusted(chain.toArray(X509Certificate[]::new), "EC");
  }

  private Credentials issue() throws CertificateException {
    return issue(ClusterCa.signing(trust(), cipher), ClusterCa.issuerChain(trust()));
  }

  private Credentials issue(ClusterCa ca, List<X509Certificate> issuers)
      throws CertificateException {
    KeyPair pair = EcKeys.generate();
    NodeIdentity identity = new NodeIdentity(LEADER, Samples.cluster().id(), Node.Role.MANAGER);
    List<X509Certificate> chain = new ArrayList<>(issuers);
    chain.addFirst(
        ca.issueCertificate(
            pair.getPublic(), identity, List.of(), Instant.now(), Duration.ofDays(1), random));
    return Credentials.of(pair.getPrivate(), chain);
  }

  private NewRoot newRoot(String certificate, String key) {
    return NewRoot.create(trust(), certificate, key, cipher, Instant.now(), random);
  }

  private void start() {
    NewRoot root = newRoot("", "");
    submit((state, request) ->
        RotationAdmission.start(
            state, request, root.rotation(), root.crossCertificate(), Optional.empty()));
  }

  private void rotate() {
    start();
    renew("m1");
    submit(RotationAdmission::finishIfComplete);
  }

  private void add(String name, Node.Role role) {
    Node.Manager manager =
        role == Node.Role.MANAGER ? new Node.Manager(name + ":1", name + ":2", true) : null;
    commit(new Mutation.Put(Samples.node(name).withRole(role).withManager(manager)));
    renew(name);
  }

  private void renew(String name) {
    Node node = store.state().node(Samples.id(name)).orElseThrow();
    Node.Tls tls =
        new Node.Tls(
            CaPin.of(Pem.certificate(trust().signingCertificate())),
            CaPin.of(Pem.certificate(trust().caCertificate())),
            Instant.EPOCH,
            Instant.EPOCH);
    commit(new Mutation.DescribeNode(node.id(), node.description().withTls(tls)));
  }

  private void markDown(String name) {
    commit(new Mutation.ReportNode(Samples.id(name), new Node.Status(Node.State.DOWN, "", "")));
  }

  private Cluster.Trust trust() {
    return store.state().cluster().orElseThrow().trust();
  }

  private CaView view() {
    return CaViews.of(store.state());
  }

  private void submit(BiFunction<ClusterState, Request, AdmittedRequest> admission) {
    Request request = new Request(Id.random(random), Instant.now(), "test");
    store
        .commit(admission.apply(store.state(), request).transaction())
        .toCompletableFuture()
        .join();
  }

  private void commit(Mutation mutation) {
    store.commit(Transaction.of(Id.random(random), List.of(mutation))).toCompletableFuture().join();
  }
}
