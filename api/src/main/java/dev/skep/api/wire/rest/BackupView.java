package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import dev.skep.api.wire.json.Tree;
import java.time.Instant;
import java.util.List;
import java.util.Map;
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
    Instant createdAt) {
  public BackupView {
    labels = WireDefaults.map(labels);
    runs = Immutable.list(runs);
    results = Immutable.list(results);
    restores = Immutable.list(restores);
  }

  /**
   * The outcome of saving one target.
   *
   * @param target a volume name, or {@code (cluster)} for the cluster state
   * @param node the hostname of the node that saved the snapshot, or empty
   * @param snapshot the short ID of the snapshot, or empty if none was saved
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
}
