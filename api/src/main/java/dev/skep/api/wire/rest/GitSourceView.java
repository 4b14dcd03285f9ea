package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import dev.skep.api.wire.json.Tree;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The API representation of a Git source and its status. Secrets appear only by name.
 *
 * @param id the source ID
 * @param name the source name
 * @param labels the source's labels
 * @param spec the {@code spec} of the source's manifest, without the fields that are empty or false
 * @param health the condition
 * @param generation increases whenever the current commit must be applied again
 * @param observedGeneration the generation of the latest sync or failed poll, or 0 if there is none
 * @param syncs the most recent syncs, newest first
 * @param drift the manual changes since the latest sync
 * @param quota the quota of a source with the deployer role and its use, otherwise null
 * @param createdAt the commit time of the source's creation
 * @param updatedAt the commit time of the last change to its spec or status
 */
public record GitSourceView(
    String id,
    String name,
    Map<String, String> labels,
    Tree spec,
    HealthView health,
    long generation,
    long observedGeneration,
    List<Sync> syncs,
    List<Difference> drift,
    @Nullable QuotaView quota,
    Instant createdAt,
    Instant updatedAt) {
  public GitSourceView {
    labels = WireDefaults.map(labels);
    syncs = Immutable.list(syncs);
    drift = Immutable.list(drift);
  }

  /**
   * One attempt to apply a commit.
   *
   * @param number the position in the source's history, starting at 1
   * @param commit the full commit ID
   * @param author the commit's author, as the commit states it. It is not verified.
   * @param subject the first line of the commit message
   * @param generation the source's generation at the time of the attempt
   * @param selfHeal whether the commit was applied again to revert manual changes
   * @param at the time of the attempt
   * @param outcome {@code Progressing}, {@code Converged}, {@code RolledBack}, {@code Failed},
   *     {@code Superseded}, {@code Rejected}, or {@code Blocked}
   * @param message the reason for the outcome, the warnings of a converged commit, or empty
   * @param changes summaries of the changed objects
   * @param problems the errors and warnings, each as {@code file:line:column: message}
   */
  public record Sync(
      long number,
      String commit,
      String author,
      String subject,
      long generation,
      boolean selfHeal,
      Instant at,
      String outcome,
      String message,
      List<String> changes,
      List<String> problems) {
    public Sync {
      changes = Immutable.list(changes);
      problems = Immutable.list(problems);
    }
  }

  /**
   * A manual change to an object that a Git source manages.
   *
   * @param kind the object's kind
   * @param name the object's name
   * @param field the changed field, or empty if the whole object was added or removed
   * @param change a description of the change, without confidential values
   * @param author the user and the operation that made the change, or empty if unknown
   */
  public record Difference(String kind, String name, String field, String change, String author) {}

  /**
   * A request to create a source together with its secrets.
   *
   * @param manifest (required) a {@code GitSource} manifest in YAML or JSON
   * @param token the HTTP password or access token to store, or empty. An SSH source can use one
   *     only to report statuses.
   * @param sshKey the SSH private key to store; if it is empty and an SSH source names no key, a
   *     deploy key is generated
   * @param webhook whether to generate a webhook secret
   */
  public record CreateRequest(String manifest, String token, String sshKey, boolean webhook) {
    public CreateRequest {
      manifest = Immutable.string(manifest);
      token = Immutable.string(token);
      sshKey = Immutable.string(sshKey);
    }

    /**
     * Returns the name of a secret that is created with a source.
     *
     * @param purpose {@code token}, {@code ssh-key} or {@code webhook}
     */
    public static String secretName(String source, String purpose) {
      return "git-" + source + "-" + purpose;
    }

    /** Returns a string representation that omits the credentials. */
    @Override
    public String toString() {
      return "CreateRequest[git source]";
    }
  }

  /**
   * The values that a user must enter on the Git server. Each is empty if it does not apply.
   *
   * @param deployKey the public half of the generated deploy key
   * @param hostKey the fingerprint of the SSH host key that was trusted on first use
   * @param webhookUrls the URL of the webhook on each manager
   * @param webhookSecret the generated webhook secret, which cannot be read again
   * @param warnings warnings about the manifest
   */
  public record Created(
      String deployKey,
      String hostKey,
      List<String> webhookUrls,
      String webhookSecret,
      List<String> warnings) {
    public Created {
      webhookUrls = Immutable.list(webhookUrls);
      warnings = Immutable.list(warnings);
    }

    /** Returns a string representation that omits the webhook secret. */
    @Override
    public String toString() {
      return "Created[git source]";
    }
  }
}
