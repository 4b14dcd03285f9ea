package dev.skep.server.leader.git;

import dev.skep.api.model.HealthReason;
import io.atomix.protocols.raft.storage.system.Configuration;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.sshd.client.config.hosts.KnownHostEntry;
import org.apache.sshd.common.config.keys.KeyUtils;
import org.apache.sshd.common.config.keys.PublicKeyEntry;
import org.apache.sshd.common.config.keys.PublicKeyEntryResolver;
import org.eclipse.jgit.transport.CredentialsProvider;
import org.eclipse.jgit.transport.URIish;
import org.eclipse.jgit.transport.sshd.ServerKeyDatabase;
import org.jspecify.annotations.Nullable;

/** Accepts only the SSH host keys of a source, and remembers the key that it rejected. */
final class HostKeyVerifier implements ServerKeyDatabase {
  private static final int DEFAULT_PORT = 22;

  private final String host;
  private final int port;
  private final List<PublicKey> known = new ArrayList<>();
  private volatile @Nullable PublicKey rejected;

  /**
   * Creates a verifier for the server of a URL.
   *
   * @throws GitException if {@code knownHosts} is not in the format of {@code known_hosts}
   */
  HostKeyVerifier(URIish url, String knownHosts) throws GitException {
    host = url.getHost();
    port = url.getPort() > 0 ? url.getPort() : DEFAULT_PORT;
    List<PublicKey> revoked = new ArrayList<>();
    try {
      for (String line : knownHosts.lines().toList()) {
        @Nullable KnownHostEntry entry = KnownHostEntry.parseKnownHostEntry(line);
        if (entry != null && entry.isHostMatch(host, port)) {
          // Keys with a marker are revoked, or belong to a certificate authority.
          Optional.ofNullable(
                  entry.getKeyEntry().resolvePublicKey(null, PublicKeyEntryResolver.IGNORING))
              .ifPresent((entry.getMarker() == null ? known : revoked)::add);
        }
      }
    } catch (IOException | GeneralSecurityException | RuntimeException e) {
      throw new GitException(
          HealthReason.INVALID_CREDENTIALS,
          "credentials.knownHosts is invalid; set it to the output of 'ssh-keyscan " + host + "'");
    }
    known.removeIf(key -> KeyUtils.findMatchingKey(key, revoked) != null);
  }

  @Override
  public List<PublicKey> lookup(String address, InetSocketAddress remote, Configuration config) {
    return known;
  }

  @Override
  public boolean accept(
      String address,
      InetSocketAddress remote,
      PublicKey key,
      Configuration config,
      CredentialsProvider provider) {
    boolean accepted = KeyUtils.findMatchingKey(key, known) != null;
    rejected = accepted ? null : key;
    return accepted;
  }

  /** Returns the key that the server presented, if it was rejected. */
  Optional<GitClient.HostKey> rejected() {
    String name = port == DEFAULT_PORT ? host : "[" + host + "]:" + port;
    return Optional.ofNullable(rejected)
        .map(key ->
            new GitClient.HostKey(
                name + " " + PublicKeyEntry.toString(key), KeyUtils.getFingerPrint(key)));
  }

  /** Returns the error for a rejected key. */
  Optional<GitException> failure() {
    return rejected()
        .map(key ->
            new GitException(
                HealthReason.HOST_KEY_REJECTED,
                "the SSH host key of %s %s; verify the fingerprint %s with the server's operator, and then set credentials.knownHosts to '%s'"
                    .formatted(
                        host,
                        known.isEmpty() ? "is not known" : "has changed",
                        key.fingerprint(),
                        key.line())));
  }
}
