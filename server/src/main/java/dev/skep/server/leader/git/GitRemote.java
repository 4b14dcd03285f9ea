package dev.skep.server.leader.git;

import dev.skep.api.Bytes;
import dev.skep.api.model.GitSourceSpec;
import dev.skep.api.model.HealthReason;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.cluster.store.SecretText;

/**
 * A repository together with its decrypted credentials.
 *
 * @param token the HTTP password or token, or empty
 * @param sshKey the SSH private key, or empty
 */
public record GitRemote(GitSourceSpec spec, String token, String sshKey) {
  /**
   * Reads the secrets that a spec refers to.
   *
   * @throws GitException if one of them does not exist or is not text
   */
  public static GitRemote of(ClusterAccess cluster, GitSourceSpec spec) throws GitException {
    return new GitRemote(
        spec,
        secret(cluster, spec.credentials().token()),
        secret(cluster, spec.credentials().sshKey()));
  }

  /** Returns the text of a secret, or an empty string if the name is empty. */
  private static String secret(ClusterAccess cluster, String name) throws GitException {
    if (name.isEmpty()) {
      return "";
    }
    HealthReason invalid = HealthReason.INVALID_CREDENTIALS;
    Bytes content =
        cluster
            .readSecret(name)
            .orElseThrow(() ->
                new GitException(
                    invalid,
                    "secret %1$s does not exist; create it with 'skep secret create %1$s FILE'"
                        .formatted(name)));
    return SecretText.of(content)
        .orElseThrow(() -> new GitException(invalid, SecretText.describeInvalid(name)));
  }

  /** Returns a string representation that omits the credentials. */
  @Override
  public String toString() {
    return spec.url();
  }
}
