package dev.skep.server.leader.git;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.api.model.GitSourceSpec;
import dev.skep.api.model.Payload;
import dev.skep.api.value.Kind;
import dev.skep.server.cluster.store.ClusterAccess;
import java.nio.charset.StandardCharsets;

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
   * @throws GitException if one of them does not exist
   */
  public static GitRemote of(ClusterAccess cluster, GitSourceSpec spec) throws GitException {
    return new GitRemote(
        spec,
        secret(cluster, spec.credentials().token()),
        secret(cluster, spec.credentials().sshKey()));
  }

  /** Returns a secret without the line break that most editors add, or "" if the name is empty. */
  static String secret(ClusterAccess cluster, String name) throws GitException {
    if (name.isEmpty()) {
      return "";
    }
    if (ObjectLookup.findByName(cluster.store().state(), Kind.SECRET, name).orElse(null)
        instanceof Payload secret) {
      return new String(
              cluster.decrypt(secret.versions().getLast()).toArray(), StandardCharsets.UTF_8)
          .strip();
    }
    throw new GitException(
        GitException.Reason.INVALID_CREDENTIALS,
        "secret %1$s does not exist; create it with 'skep secret create %1$s FILE'"
            .formatted(name));
  }

  /** Returns a string representation that omits the credentials. */
  @Override
  public String toString() {
    return spec.url();
  }
}
