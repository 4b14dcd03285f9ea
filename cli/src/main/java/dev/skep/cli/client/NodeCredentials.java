package dev.skep.cli.client;

import dev.skep.api.pki.ClusterTrustManager;
import dev.skep.api.pki.NodeIdentity;
import dev.skep.api.wire.json.JsonReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManager;

/**
 * The TLS credentials that this node uses to authenticate to other managers, together with those
 * managers' addresses. skepd stores them in its root-only data directory and creates a symbolic
 * link to them next to its socket.
 *
 * @param key the node's private key
 * @param chain the node's certificate chain, which ends with the trusted root
 * @param managers the last known list of all managers
 */
record NodeCredentials(PrivateKey key, List<X509Certificate> chain, List<Manager> managers) {
  /** Name of the symbolic link, next to the socket, that points to the credentials directory. */
  private static final String LINK = "identity";

  /** Matches a PEM block (RFC 7468). */
  private static final Pattern BLOCK = Pattern.compile("-----BEGIN ([A-Z ]+)-----([^-]+)-----END ");

  private static final String ENCRYPTED = "SKEP ENCRYPTED DATA";
  private static final String MANAGER = ",OU=swarm-manager,";

  NodeCredentials {
    chain = List.copyOf(chain);
    managers = List.copyOf(managers);
  }

  private X509Certificate certificate() {
    return chain.getFirst();
  }

  /**
   * A manager of the cluster.
   *
   * @param address the address of its API, as host:port
   */
  record Manager(String node, String address) {}

  /**
   * Reads the current credentials from disk. They are not cached, because certificates are renewed
   * and the set of managers changes.
   *
   * @param socket the socket of the local skepd, which does not have to be running
   * @throws IOException if this node is not in a cluster, or the files are unreadable or corrupt
   */
  static NodeCredentials load(Path socket) throws IOException {
    Path directory = socket.toAbsolutePath().resolveSibling(LINK);
    List<MatchResult> blocks =
        BLOCK.matcher(Files.readString(directory.resolve("node.pem"))).results().toList();
    if (blocks.stream().anyMatch(block -> block.group(1).equals(ENCRYPTED))) {
      throw new IOException("this node's key is encrypted because autolock is on");
    }
    try {
      List<X509Certificate> chain = new ArrayList<>();
      for (MatchResult block : blocks) {
        if (block.group(1).equals("CERTIFICATE")) {
          chain.add(parseCertificate(decodeBlock(block)));
        }
      }
      if (chain.size() < 2) {
        throw new GeneralSecurityException("the chain is incomplete");
      }
      return new NodeCredentials(
          KeyFactory.getInstance("EC")
              .generatePrivate(new PKCS8EncodedKeySpec(decodeBlock(blocks.getFirst()))),
          List.copyOf(chain),
          JsonReader.read(Files.readString(directory.resolve("node.json")))
              .at("managers")
              .items()
              .stream()
              .map(manager -> new Manager(manager.at("node").text(), manager.at("address").text()))
              .toList());
    } catch (GeneralSecurityException | RuntimeException e) {
      // Drop the cause, because its message could contain the private key.
      throw new IOException(directory + " does not contain a valid node key and certificates");
    }
  }

  private static byte[] decodeBlock(MatchResult block) {
    return Base64.getMimeDecoder().decode(block.group(2));
  }

  private static X509Certificate parseCertificate(byte[] encoded) throws GeneralSecurityException {
    return (X509Certificate)
        CertificateFactory.getInstance("X.509")
            .generateCertificate(new ByteArrayInputStream(encoded));
  }

  /**
   * Returns whether the certificate has the manager role. Managers serve cluster state only to
   * other managers.
   */
  boolean isManager() {
    return certificate().getSubjectX500Principal().getName().contains(MANAGER);
  }

  /** Returns all managers except this node, each with the TLS settings for connecting to it. */
  List<RemoteManager> otherManagers() throws GeneralSecurityException, IOException {
    KeyStore keys = KeyStore.getInstance("PKCS12");
    char[] password = new char[0];
    keys.load(null, password);
    // Omit the trusted root, because a key store requires each certificate to sign the previous
    // one.
    keys.setKeyEntry(
        "node", key, password, chain.subList(0, chain.size() - 1).toArray(Certificate[]::new));
    KeyManagerFactory keyManagerFactory = KeyManagerFactory.getInstance("PKIX");
    keyManagerFactory.init(keys, password);
    TrustManager trust =
        ClusterTrustManager.forManagersOf(
            NodeIdentity.of(certificate()).cluster(), chain.getLast());
    String self = certificate().getSubjectX500Principal().getName();
    return managers.stream()
        .filter(manager -> !self.startsWith("CN=" + manager.node() + ","))
        .map(manager ->
            new RemoteManager(
                manager.address(), Optional.of(keyManagerFactory), trust, Optional.empty()))
        .toList();
  }

  /** Returns the certificate subject. The private key is never included. */
  @Override
  public String toString() {
    return "NodeCredentials[" + certificate().getSubjectX500Principal() + "]";
  }
}
