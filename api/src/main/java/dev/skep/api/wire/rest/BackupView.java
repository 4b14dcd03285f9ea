package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.json.Tree;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A scheduled backup and its status. Secrets appear only by name.
 *
 * @param id the backup ID
 * @param name the backup name
 * @param labels the backup's labels
 * @param spec the {@code spec} of the backup's manifest
 * @param health the condition
 * @param nextRunAt the next due time, or null if there is no schedule or it is suspended
 * @param lastSuccessAt the time at which the latest successful run finished, or null
 * @param runs the retained runs, newest first
 * @param results the results of the latest run that has started
 * @param restores the active and recent restores, newest first
 * @param verification the status of the verifications
 * @param warnings the data that the backup does not save or protect
 * @param createdAt the commit time of the backup's creation
 */
public record BackupView(
    String id,
    String name,
    Map<String, String> labels,
    Tree spec,
    HealthView health,
    @Nullable Instant nextRunAt,
    @Nullable Instant lastSuccessAt,
    List<JobView.RunView> runs,
    List<Result> results,
    List<Restore> restores,
    Verification verification,
    List<String> warnings,
    Instant createdAt) {
  private static final int MAX_NAMED_SERVICES = 20;

  public BackupView {
    labels = WireDefaults.map(labels);
    runs = Immutable.list(runs);
    results = Immutable.list(results);
    restores = Immutable.list(restores);
    warnings = Immutable.list(warnings);
  }

  /**
   * Returns the warning that a backup of the cluster state omits pushed images, or empty if no
   * service uses one.
   *
   * @param images the image of each service, by the service's name
   */
  public static Optional<String> omittedImages(Map<String, String> images) {
    List<String> services =
        images.entrySet().stream()
            .filter(entry -> PushedImage.matches(entry.getValue()))
            .map(Map.Entry::getKey)
            .sorted()
            .toList();
    if (services.isEmpty()) {
      return Optional.empty();
    }
    int shown = Math.min(services.size(), MAX_NAMED_SERVICES);
    return Optional.of(
        ("the pushed images of %s%s are not saved; to restore the cluster on new hosts, keep the builds"
                + " for 'skep image push', or copy images/ from a manager's data directory")
            .formatted(
                String.join(", ", services.subList(0, shown)),
                shown < services.size() ? " (and " + (services.size() - shown) + " more)" : ""));
  }

  /**
   * The outcome of saving one target.
   *
   * @param target a volume name, or {@code (cluster)} for the cluster state
   * @param node the hostname of the node that saved the snapshot, or empty
   * @param snapshot the short ID of the snapshot, or empty if no complete one was saved
   * @param pruned whether the retention policy has been applied
   * @param error the cause of a failure to save or to prune, or empty
   */
  public record Result(String target, String node, String snapshot, boolean pruned, String error) {}

  /**
   * The restore of a snapshot.
   *
   * @param id the ID of the restore
   * @param volume the name of the volume that receives the data
   * @param source the name of the volume that the snapshot contains
   * @param snapshot the short ID of the snapshot
   * @param node the hostname of the node that receives the data
   * @param phase one of {@code downloading}, {@code stopping}, {@code switching}, {@code succeeded}
   *     or {@code failed}
   * @param startedAt the time of the request
   * @param message the description of the outcome, or empty
   * @param failure the code and arguments of the message if the restore failed, or null
   */
  public record Restore(
      String id,
      String volume,
      String source,
      String snapshot,
      String node,
      String phase,
      Instant startedAt,
      String message,
      @Nullable ReasonView failure) {}

  /**
   * The test restores of the latest snapshots.
   *
   * @param nextRunAt the next due time, or null if there is no schedule or it is suspended
   * @param lastSuccessAt the time at which the latest successful verification finished, or null
   * @param runs the retained verifications, newest first
   * @param results the results of the latest verification that has started
   */
  public record Verification(
      @Nullable Instant nextRunAt,
      @Nullable Instant lastSuccessAt,
      List<JobView.RunView> runs,
      List<VerificationResult> results) {
    public Verification {
      runs = Immutable.list(runs);
      results = Immutable.list(results);
    }
  }

  /**
   * The outcome of restoring one snapshot into a scratch volume.
   *
   * @param target a volume name, or {@code (cluster)} for the cluster state
   * @param snapshot the short ID of the snapshot
   * @param error why the snapshot could not be restored, or empty
   */
  public record VerificationResult(String target, String snapshot, String error) {}
}
