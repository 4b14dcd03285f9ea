package dev.skep.server.cluster.membership.enrollment;

import dev.skep.api.model.Node;
import dev.skep.api.pki.NodeIdentity;
import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.server.cluster.membership.JoinAttempt;
import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.cluster.membership.LifecycleException.Reason;
import dev.skep.server.cluster.membership.MemberFiles;
import dev.skep.server.cluster.membership.MemberRecord;
import dev.skep.server.cluster.membership.MemberRecord.RaftPeer;
import dev.skep.server.cluster.membership.NodeAgent;
import dev.skep.server.cluster.membership.NodeEnvironment;
import dev.skep.server.cluster.pki.Credentials;
import dev.skep.server.cluster.pki.Pem;
import dev.skep.server.cluster.pki.SwarmJoinToken;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Joins a cluster with a join token and writes the membership files. It retries until it succeeds
 * or the cluster rejects the request.
 */
public final class ClusterJoiner {
  /** The default manager port. */
  public static final int DEFAULT_PORT = 2377;

  private static final Duration RETRY_DELAY = Duration.ofMillis(500);
  private static final Logger LOG = LoggerFactory.getLogger(ClusterJoiner.class);

  private final NodeEnvironment environment;
  private final MemberFiles files;
  private final JoinAttempt attempt;
  private final SwarmJoinToken token;
  private volatile String lastError = "";

  /**
   * Creates a joiner and validates the request.
   *
   * @throws LifecycleException if the request is invalid
   */
  public ClusterJoiner(NodeEnvironment environment, MemberFiles files, JoinAttempt attempt) {
    this.environment = environment;
    this.files = files;
    this.attempt = attempt;
    if (attempt.request().token().isBlank()) {
      throw LifecycleException.validTokenRequired();
    }
    try {
      this.token = SwarmJoinToken.parse(attempt.request().token());
    } catch (IllegalArgumentException e) {
      throw LifecycleException.wrongToken(Reason.BAD_TOKEN, String.valueOf(e.getMessage()));
    }
    if (attempt.request().remoteAddresses().isEmpty()) {
      throw new LifecycleException(
          Reason.BAD_ADDRESS, "at least one manager address is required to join");
    }
    attempt.request().remoteAddresses().forEach(ClusterJoiner::remote);
  }

  private static HostPort remote(String text) {
    try {
      return HostPort.parse(text, DEFAULT_PORT);
    } catch (IllegalArgumentException e) {
      throw new LifecycleException(Reason.BAD_ADDRESS, String.valueOf(e.getMessage()));
    }
  }

  /**
   * Joins the cluster, blocking until the membership files have been written.
   *
   * @return the role in which the node joined
   * @throws LifecycleException if the cluster rejects the request
   */
  public Node.Role run() throws InterruptedException, IOException {
    EnrollmentClient client = new EnrollmentClient(environment.vertx());
    while (true) {
      for (String address : attempt.request().remoteAddresses()) {
        HostPort manager = remote(address);
        MemberRecord memberRecord = record(manager);
        try {
          EnrollmentProtocol.Response response =
              client.enroll(
                  manager,
                  token,
                  request(memberRecord),
                  leader -> openProbeListener(memberRecord, leader));
          return saveMembership(memberRecord, response);
        } catch (IOException e) {
          lastError = String.valueOf(e.getMessage());
          LOG.info("join attempt failed and will be retried: {}", lastError);
        }
      }
      Thread.sleep(RETRY_DELAY);
    }
  }

  /** Returns the reason why the latest attempt failed, or an empty string if none has failed. */
  public String lastError() {
    return lastError;
  }

  private MemberRecord record(HostPort manager) throws IOException {
    AdvertiseAddressSelector addresses = AdvertiseAddressSelector.forLocalHost();
    List<HostPort> listenAddresses =
        MemberAddresses.selectListenAddresses(
            addresses, attempt.request().listenAddress(), environment);
    HostPort listen = listenAddresses.getFirst();
    String requestedAddress = attempt.request().advertiseAddress();
    HostPort advertised =
        requestedAddress.isBlank()
            ? new HostPort(localAddressFor(manager), listen.port())
            : addresses.advertiseAddress(requestedAddress, listen.port());
    return MemberAddresses.record(
        advertised,
        !requestedAddress.isBlank(),
        listen,
        listenAddresses.getLast(),
        addresses.dataPathAddress(attempt.request().dataPathAddress()));
  }

  /** Returns the local address that this host uses to reach a manager. No packets are sent. */
  private static String localAddressFor(HostPort manager) {
    try (DatagramSocket socket = new DatagramSocket()) {
      InetSocketAddress remote = new InetSocketAddress(manager.host(), manager.port());
      if (remote.isUnresolved()) {
        throw new LifecycleException(Reason.BAD_ADDRESS, "cannot resolve address " + manager);
      }
      socket.connect(remote);
      return socket.getLocalAddress().getHostAddress();
    } catch (IOException | java.io.UncheckedIOException e) {
      throw new LifecycleException(
          Reason.BAD_ADDRESS, "no route to " + manager + ": " + e.getMessage());
    }
  }

  private EnrollmentProtocol.Request request(MemberRecord memberRecord) {
    NodeAgent.DataPath dataPath = memberRecord.dataPath();
    return new EnrollmentProtocol.Request(
        token.text(),
        attempt.signingRequestPem(),
        memberRecord.advertiseHost(),
        new Node.Manager(memberRecord.apiAddress(), memberRecord.raftAddress()),
        attempt.request().availability(),
        environment
            .host()
            .description()
            .withDataPathAddress(dataPath.explicit() ? dataPath.address() : ""),
        false);
  }

  private ProbeListener openProbeListener(MemberRecord memberRecord, List<RaftPeer> leader) {
    ProbeListener.checkReachable(leader);
    return ProbeListener.open(
        attempt.temporaryCredentials(environment.clock().instant(), environment.random()),
        MemberAddresses.listenAddresses(memberRecord, environment.raftListen()));
  }

  private Node.Role saveMembership(MemberRecord memberRecord, EnrollmentProtocol.Response response)
      throws IOException {
    try {
      Credentials credentials = response.credentials(Pem.privateKey(attempt.keyPem()));
      if (credentials.chain().stream().noneMatch(token::matchesRoot)) {
        throw LifecycleException.wrongToken(
            Reason.WRONG_CLUSTER,
            "remote CA does not match fingerprint. Expected: " + token.rootDigest());
      }
      NodeIdentity identity = credentials.identity();
      files.create(
          memberRecord.withManagers(response.managers()).withPeers(response.peers()),
          credentials,
          identity.isManager() ? response.managerKeys() : null,
          null);
      LOG.atInfo()
          .addKeyValue("node", identity.node())
          .addKeyValue("cluster", identity.cluster())
          .addKeyValue("role", identity.role())
          .log("joined the cluster");
      return identity.role();
    } catch (CertificateException | IllegalArgumentException e) {
      throw new IOException("invalid response from the manager: " + e.getMessage(), e);
    }
  }
}
