package dev.skep.api.model;

import dev.skep.api.SinceLevel;
import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of a {@link GitSource} (docs/reference/manifests.md).
 *
 * @param url the HTTP, HTTPS or SSH URL of the repository; it never contains a password or token
 * @param ref {@link #DEFAULT_BRANCH}, the full name of a branch or tag, or a full commit ID
 * @param path the directory to apply, relative to the repository's root; empty for the root
 * @param interval the time between two polls
 * @param timeout how long a commit's services may be degraded before the commit counts as failed
 * @param prune whether to remove objects whose manifests were deleted
 * @param suspend whether syncing is paused
 * @param selfHeal whether to revert manual changes
 * @param set the name of the apply set that tracks the source's objects
 * @param variables the only variables that the manifests can use; they are not confidential
 * @param profiles the Compose profiles to enable
 * @param relativeMounts the value of {@code x-skep.relative_mounts} for all stacks, or empty
 * @param resolveImage when to resolve image tags: {@code changed}, {@code always} or {@code never}
 * @param access the rights with which commits are applied
 * @param credentials authenticates the cluster and the server to each other
 * @param allowedSigners the SSH public keys of which one must have signed a commit, in OpenSSH
 *     format; empty to accept unsigned commits
 * @param webhookSecret the name of the secret that authenticates push webhooks, or empty to reject
 *     all webhooks
 * @param reportStatus how to report the outcomes of commits to the server, or null to report none
 */
@Withers
public record GitSourceSpec(
    String url,
    String ref,
    String path,
    Duration interval,
    Duration timeout,
    boolean prune,
    boolean suspend,
    boolean selfHeal,
    String set,
    Map<String, String> variables,
    List<String> profiles,
    @SinceLevel(2) String relativeMounts,
    String resolveImage,
    Access access,
    Credentials credentials,
    List<String> allowedSigners,
    String webhookSecret,
    @SinceLevel(2) @Nullable StatusReporting reportStatus)
    implements GitSourceSpecBuilder.With {
  /** The ref of the repository's default branch. */
  public static final String DEFAULT_BRANCH = "HEAD";

  /** The prefix of a branch's full name. */
  public static final String BRANCH_PREFIX = "refs/heads/";

  /** The prefix of a tag's full name. */
  public static final String TAG_PREFIX = "refs/tags/";

  public GitSourceSpec {
    path = Immutable.string(path);
    variables = Immutable.map(variables);
    profiles = Immutable.list(profiles);
    relativeMounts = Immutable.string(relativeMounts);
    allowedSigners = Immutable.list(allowedSigners);
    webhookSecret = Immutable.string(webhookSecret);
  }

  /** Returns a spec with the default settings, which follows the default branch as an admin. */
  public static GitSourceSpec of(String url, String set) {
    return new GitSourceSpec(
        url,
        DEFAULT_BRANCH,
        "",
        Duration.ofMinutes(1),
        Duration.ofMinutes(5),
        false,
        false,
        false,
        set,
        Map.of(),
        List.of(),
        "",
        "changed",
        Access.ADMIN,
        new Credentials("", "", "", "", ""),
        List.of(),
        "",
        null);
  }

  /** Returns whether the repository is accessed over SSH rather than HTTP or HTTPS. */
  public boolean usesSsh() {
    return !url.startsWith("https://") && !url.startsWith("http://");
  }

  /** Returns the names of the secrets that the source uses. */
  public List<String> secrets() {
    return Stream.of(credentials.token(), credentials.sshKey(), webhookSecret, statusToken())
        .filter(name -> !name.isEmpty())
        .distinct()
        .toList();
  }

  /** Returns the name of the secret with which statuses are reported, or empty if there is none. */
  public String statusToken() {
    if (reportStatus == null) {
      return "";
    }
    return reportStatus.token().isEmpty() ? credentials.token() : reportStatus.token();
  }

  /** Returns whether both specs apply a commit in the same way, regardless of when they do so. */
  public boolean appliesLike(GitSourceSpec other) {
    return withInterval(other.interval)
        .withTimeout(other.timeout)
        .withSuspend(other.suspend)
        .withSelfHeal(other.selfHeal)
        .withCredentials(other.credentials)
        .withWebhookSecret(other.webhookSecret)
        .withReportStatus(other.reportStatus)
        .equals(other);
  }

  /**
   * The credentials of a source. Each value is empty if it is not set.
   *
   * @param username the HTTP user name to send with the token
   * @param token the name of the secret with the HTTP password or access token
   * @param ca the PEM-encoded CA certificates that verify an HTTPS server, in place of the host's
   * @param sshKey the name of the secret with the SSH private key
   * @param knownHosts the accepted SSH host keys, in the format of OpenSSH's {@code known_hosts}
   */
  @Withers
  public record Credentials(
      String username, String token, String ca, String sshKey, String knownHosts)
      implements GitSourceSpecCredentialsBuilder.With {
    public Credentials {
      username = Immutable.string(username);
      token = Immutable.string(token);
      ca = Immutable.string(ca);
      sshKey = Immutable.string(sshKey);
      knownHosts = Immutable.string(knownHosts);
    }
  }
}
