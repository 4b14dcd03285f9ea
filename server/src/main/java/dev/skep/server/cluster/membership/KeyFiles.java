package dev.skep.server.cluster.membership;

import dev.skep.api.pki.NodeIdentity;
import dev.skep.api.util.AtomicFile;
import dev.skep.api.value.SealedValue;
import dev.skep.api.value.UnlockKey;
import dev.skep.server.cluster.pki.ClusterKey;
import dev.skep.server.cluster.pki.Credentials;
import dev.skep.server.cluster.pki.EnvelopeCipher;
import dev.skep.server.cluster.pki.Pem;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the two files that contain a node's keys. Thread-safe.
 *
 * <p>With autolock, {@code cluster.key} is encrypted with the unlock key, and a manager's {@code
 * node.pem} is encrypted with the cluster key. Only {@code cluster.key} depends on the unlock key,
 * so a rotation is a single atomic write. Its state alone determines whether a manager is locked.
 */
final class KeyFiles {
  private final Path credentialsFile;
  private final Path clusterKeyFile;

  /** The cluster key, once it has been saved or unlocked. The unlock key is not retained. */
  private @Nullable ClusterKey knownKey;

  KeyFiles(Path directory) {
    this.credentialsFile = directory.resolve("node.pem");
    this.clusterKeyFile = directory.resolve("cluster.key");
  }

  /** Returns the identity of this node if it is a manager whose keys are still locked. */
  synchronized Optional<NodeIdentity> lockedManager() throws IOException {
    if (knownKey != null || encryptedContent(clusterKeyFile).isEmpty()) {
      return Optional.empty();
    }
    // A crash during a promotion or demotion can leave a cluster key on a worker.
    return Optional.of(read(credentialsFile, KeyFiles::identity)).filter(NodeIdentity::isManager);
  }

  private static NodeIdentity identity(String text) throws CertificateException {
    List<X509Certificate> certificates = Pem.certificates(text);
    if (certificates.isEmpty()) {
      throw new CertificateException("it contains no certificate");
    }
    return NodeIdentity.of(certificates.getFirst());
  }

  /**
   * Decrypts the cluster key into memory. The files are not changed.
   *
   * @return false if the cluster key was encrypted with a different unlock key
   */
  synchronized boolean unlock(UnlockKey unlockKey) throws IOException {
    ClusterKey key = ClusterKey.of(unlockKey);
    if (!isEncryptedWith(clusterKeyFile, key)) {
      return false;
    }
    knownKey = read(clusterKeyFile, text -> ClusterKey.parse(decrypt(text, key)));
    return true;
  }

  synchronized ClusterKey clusterKey() throws IOException {
    if (encryptedContent(clusterKeyFile).isEmpty()) {
      return read(clusterKeyFile, text -> ClusterKey.parse(text.strip()));
    }
    if (knownKey == null) {
      throw new IOException(clusterKeyFile + " is locked; run 'skep swarm unlock'");
    }
    return knownKey;
  }

  synchronized Credentials credentials() throws IOException {
    if (encryptedContent(credentialsFile).isEmpty()) {
      return read(credentialsFile, Credentials::parse);
    }
    ClusterKey key = clusterKey();
    return read(credentialsFile, text -> Credentials.parse(decrypt(text, key)));
  }

  /** Saves credentials. A manager's credentials are encrypted if the cluster key is. */
  synchronized void save(Credentials credentials) throws IOException {
    boolean encrypt =
        credentials.identity().isManager() && encryptedContent(clusterKeyFile).isPresent();
    writeCredentials(credentials, encrypt ? clusterKey() : null);
  }

  /**
   * Saves the cluster key, and encrypts or decrypts the existing credentials to match. Files that
   * are up to date are not written. The order of the writes ensures that a locked manager never has
   * readable credentials, even after a crash.
   */
  synchronized void save(ManagerKeys keys) throws IOException {
    knownKey = keys.clusterKey();
    boolean autolock = keys.unlockKey().isPresent();
    boolean encrypted = encryptedContent(credentialsFile).isPresent();
    if (autolock && !encrypted && credentials().identity().isManager()) {
      writeCredentials(credentials(), keys.clusterKey());
    }
    if (!isStored(keys)) {
      writeClusterKey(keys);
    }
    if (!autolock && encrypted) {
      writeCredentials(credentials(), null);
    }
  }

  /** Writes the files of a new member into a directory that is about to become its directory. */
  synchronized void create(Path staging, Credentials credentials, @Nullable ManagerKeys keys)
      throws IOException {
    KeyFiles staged = new KeyFiles(staging);
    knownKey = keys == null ? null : keys.clusterKey();
    staged.knownKey = knownKey;
    if (keys != null) {
      staged.writeClusterKey(keys);
    }
    staged.save(credentials);
  }

  synchronized void deleteClusterKey() throws IOException {
    Files.deleteIfExists(clusterKeyFile);
    lock();
  }

  /** Removes the cluster key from memory. */
  synchronized void lock() {
    knownKey = null;
  }

  /** Deletes temporary files that a crash left behind, which can contain unencrypted keys. */
  synchronized void cleanUp() throws IOException {
    AtomicFile.deleteTemporary(credentialsFile);
    AtomicFile.deleteTemporary(clusterKeyFile);
  }

  private boolean isStored(ManagerKeys keys) {
    try {
      return keys.unlockKey().isPresent()
          ? isEncryptedWith(clusterKeyFile, ClusterKey.of(keys.unlockKey().get()))
          : AtomicFile.read(clusterKeyFile).equals(keys.clusterKey().text());
    } catch (IOException e) {
      // The file is missing or corrupt, so the caller replaces it.
      return false;
    }
  }

  private void writeClusterKey(ManagerKeys keys) throws IOException {
    String text = keys.clusterKey().text();
    write(
        clusterKeyFile,
        keys.unlockKey().map(key -> encrypt(text, ClusterKey.of(key))).orElse(text));
  }

  /** Writes credentials. If they are encrypted, a readable certificate identifies the node. */
  private void writeCredentials(Credentials credentials, @Nullable ClusterKey key)
      throws IOException {
    String text = credentials.text();
    write(
        credentialsFile,
        key == null ? text : Pem.of(credentials.certificate()) + encrypt(text, key));
  }

  private static String encrypt(String text, ClusterKey key) {
    return Pem.of(new EnvelopeCipher(key, new SecureRandom()).encrypt(text));
  }

  private static String decrypt(String text, ClusterKey key) {
    return new EnvelopeCipher(key, new SecureRandom())
        .decryptString(Pem.sealedValue(text).orElseThrow());
  }

  private static boolean isEncryptedWith(Path file, ClusterKey key) throws IOException {
    return encryptedContent(file).filter(value -> key.id().equals(value.clusterKey())).isPresent();
  }

  private static Optional<SealedValue> encryptedContent(Path file) throws IOException {
    return Files.exists(file) ? read(file, Pem::sealedValue) : Optional.empty();
  }

  private static void write(Path file, String text) throws IOException {
    AtomicFile.write(file, text.getBytes(StandardCharsets.US_ASCII));
  }

  private interface Parser<T> {
    T parse(String text) throws CertificateException;
  }

  private static <T> T read(Path file, Parser<T> parser) throws IOException {
    String text = AtomicFile.read(file);
    try {
      return parser.parse(text);
    } catch (CertificateException | RuntimeException e) {
      throw new IOException(file + " is corrupt: " + e.getMessage(), e);
    }
  }
}
