package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import dev.skep.api.wire.json.Tree;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A stack, which is a group of services and their resources that are deployed together.
 *
 * @param id the stack ID
 * @param name the stack name
 * @param services the number of services in the stack
 * @param health the health condition, which is that of the least healthy service
 * @param revision the stack's revision number, which starts at 1 and increases with each apply
 * @param appliedAt the commit time of the last apply
 * @param createdAt the commit time of the first apply
 * @param expiresAt the time at which the stack is removed together with the volumes that it
 *     created, or null if it is permanent
 */
public record StackView(
    String id,
    String name,
    int services,
    HealthView health,
    long revision,
    Instant appliedAt,
    Instant createdAt,
    @Nullable Instant expiresAt) {
  /**
   * A stack together with its manifest.
   *
   * @param stack the stack summary
   * @param manifest the most recently applied manifest, as YAML
   * @param spec the same manifest as an object, or null if the client may not read it
   * @param drift the services that differ from the manifest, sorted by name; empty if the client
   *     may not read the manifest
   * @param usage the use of the stack, followed by up to 20 quotas that it counts toward
   */
  public record Detail(
      StackView stack,
      String manifest,
      @Nullable Tree spec,
      List<Drift> drift,
      List<QuotaView> usage) {
    public Detail {
      usage = Immutable.list(usage);
      drift = Immutable.list(drift);
    }
  }

  /**
   * A service that was changed or removed after its stack was last applied.
   *
   * @param service the service name
   * @param fields the paths of the changed fields, or empty if the service was removed
   */
  public record Drift(String service, List<String> fields) {
    public Drift {
      fields = Immutable.list(fields);
    }
  }

  /**
   * A revision of a stack, which can be used as a rollback target.
   *
   * @param number the revision number, starting at 1
   * @param current whether this is the latest revision
   * @param running whether all services of the stack run this revision. After an automatic
   *     rollback, or while an update is paused, this can be an earlier revision, or none.
   * @param runningServices the number of services that run this revision
   * @param outcome the outcome, which no longer changes once the stack has a later revision.
   *     Allowed values: {@code Progressing}, {@code Converged}, {@code Failed}, {@code RolledBack}
   *     or {@code Superseded}.
   * @param message the reason why the revision failed or was superseded, or the services that were
   *     already degraded if it converged
   * @param appliedAt the time at which the revision was applied
   * @param appliedBy the caller that applied the revision, or empty if unknown
   * @param files the names of the applied files, or empty if unknown
   * @param services the number of services in the revision
   * @param changes a summary of the changes in the revision
   */
  public record Revision(
      long number,
      boolean current,
      boolean running,
      int runningServices,
      String outcome,
      String message,
      Instant appliedAt,
      String appliedBy,
      List<String> files,
      int services,
      String changes) {
    public Revision {
      files = Immutable.list(files);
    }
  }

  /**
   * A request to roll a stack back to an earlier revision.
   *
   * @param to the target revision number, or 0 for the latest earlier revision that converged
   * @param dryRun whether to report the changes without applying them
   */
  public record RollbackRequest(long to, boolean dryRun) {}

  /**
   * A removed stack that a rollback can restore.
   *
   * @param name the stack name
   * @param services the number of retained services
   * @param secrets the number of retained secrets
   * @param removedBy the caller that removed the stack
   * @param removedAt the commit time of the removal
   * @param expiresAt the time until which the stack can be restored
   */
  public record Removed(
      String name,
      int services,
      int secrets,
      String removedBy,
      Instant removedAt,
      Instant expiresAt) {}
}
