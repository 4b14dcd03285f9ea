package dev.skep.api.volume;

import dev.skep.api.Id;
import dev.skep.api.model.BackupSpec;
import dev.skep.api.model.Node;
import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeCleanup;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.SlotVolumes;
import dev.skep.api.value.Kind;
import dev.skep.api.value.Strings;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Determines what a backup saves, and where that data is. */
public final class BackupTargets {
  private BackupTargets() {}

  /**
   * Returns the targets in the order in which they are saved. A pattern expands to the bound
   * volumes that it matches. If there are none, the pattern itself is returned, so that it is
   * reported. A name or pattern whose volumes were deleted with an expiring stack is omitted.
   */
  public static List<String> of(ClusterState state, BackupSpec spec) {
    Stream<String> cluster =
        spec.recipients().isEmpty() ? Stream.empty() : Stream.of(ScheduledBackup.CLUSTER_TARGET);
    return Stream.concat(cluster, volumes(state, spec).limit(BackupSpec.MAX_VOLUMES)).toList();
  }

  /** Returns an error if {@link #of} omits volumes. */
  public static Optional<String> findExcess(ClusterState state, BackupSpec spec) {
    return volumes(state, spec)
        .skip(BackupSpec.MAX_VOLUMES)
        .findFirst()
        .map(first ->
            "more than %d volumes match, so %s is not saved; split the backup"
                .formatted(BackupSpec.MAX_VOLUMES, first));
  }

  private static Stream<String> volumes(ClusterState state, BackupSpec spec) {
    return spec.volumes().stream().flatMap(entry -> expand(state, entry)).distinct();
  }

  private static Stream<String> expand(ClusterState state, String entry) {
    List<String> matches =
        !entry.contains("*")
            ? List.of()
            : state
                .volumes()
                .filter(Volume::isEstablished)
                .map(Volume::name)
                .filter(
                    name -> Strings.matchesWildcard(entry, name) && !SlotVolumes.isSlotVolume(name))
                .sorted()
                .toList();
    return matches.isEmpty() && !hasExpired(state, entry) ? Stream.of(entry) : matches.stream();
  }

  /** Returns whether nothing is left to save, because the volumes belonged to expiring stacks. */
  public static boolean haveExpired(ClusterState state, BackupSpec spec) {
    return !spec.volumes().isEmpty() && of(state, spec).isEmpty();
  }

  private static boolean hasExpired(ClusterState state, String entry) {
    return findEndedStack(state, entry).isPresent()
        && state.volumeByName(entry).map(Volume::node).isEmpty()
        && locate(state, entry).isEmpty()
        && state.activeStackNames().stream().noneMatch(stack -> refersTo(entry, stack));
  }

  /** Returns the latest record of an ended, expiring stack to which a name or pattern refers. */
  public static Optional<VolumeCleanup> findEndedStack(ClusterState state, String entry) {
    return state
        .resources(Kind.VOLUME_CLEANUP)
        .map(VolumeCleanup.class::cast)
        .filter(cleanup -> refersTo(entry, cleanup.stack()))
        .max(
            Comparator.comparing((VolumeCleanup cleanup) -> cleanup.meta().createdAt())
                .thenComparing(VolumeCleanup::id));
  }

  /** Compares the text before the first wildcard with the prefix of a stack's volumes. */
  private static boolean refersTo(String entry, String stack) {
    int wildcard = entry.indexOf('*');
    return entry.startsWith(stack + "_")
        || (wildcard > 0 && (stack + "_").startsWith(entry.substring(0, wildcard)));
  }

  /** Returns the targets for which the run in progress has no result yet. */
  public static List<String> pending(ClusterState state, ScheduledBackup backup) {
    return backup.running().isEmpty()
        ? List.of()
        : of(state, backup.spec()).stream().filter(target -> !backup.hasResult(target)).toList();
  }

  /** Returns the latest complete snapshot of each target that has one. */
  public static List<SavedSnapshot> lastSnapshots(ClusterState state, ScheduledBackup backup) {
    return of(state, backup.spec()).stream()
        .flatMap(target -> backup.lastSnapshot(target).stream())
        .toList();
  }

  /** Returns the snapshots for which the verification in progress has no result yet. */
  public static List<SavedSnapshot> unverified(ClusterState state, ScheduledBackup backup) {
    return backup.verification().running().isEmpty()
        ? List.of()
        : lastSnapshots(state, backup).stream()
            .filter(snapshot -> !backup.verification().hasResult(snapshot.target()))
            .toList();
  }

  /** Returns the node to which a volume is bound, or otherwise the nodes that have a copy. */
  public static List<Node> locate(ClusterState state, String name) {
    Optional<Volume> volume = state.volumeByName(name);
    List<Id> released = volume.map(Volume::releasedNodes).orElse(List.of());
    return volume
        .map(Volume::node)
        .map(node -> state.node(node).stream())
        .orElseGet(() ->
            state.nodesById().stream()
                .filter(node ->
                    node.description().hasLocalVolume(name)
                        && !released.contains(node.id())
                        && !DivergedCopies.awaitsRename(state, node, name)))
        .toList();
  }

  /**
   * Returns the value that distinguishes the snapshots of a volume from those of its predecessors.
   * It changes when the volume is restored, or is bound again after a release, but not in a move.
   *
   * @param node the node that has the volume, which identifies a volume that is not bound
   */
  public static String instanceOf(ClusterState state, String name, Id node) {
    return state
        .volumeByName(name)
        .filter(volume -> volume.node() != null)
        .map(volume ->
            volume.lineage() + (volume.restore() == null ? "" : "-" + abbreviate(volume.restore())))
        .orElse("node-" + abbreviate(node));
  }

  private static String abbreviate(Id id) {
    return id.toString().substring(0, 8);
  }

  /** Returns why a target is not on exactly one node that is up, or empty if it can be saved. */
  public static Optional<String> findProblem(ClusterState state, String target) {
    List<Node> nodes = locate(state, target);
    if (target.equals(ScheduledBackup.CLUSTER_TARGET)) {
      return Optional.empty();
    } else if (nodes.isEmpty()) {
      return Optional.of(
          (target.contains("*")
                  ? "the pattern matches no bound volume"
                  : "no node has this local volume")
              + "; compare 'volumes' with the output of 'skep volume ls'");
    } else if (nodes.size() > 1) {
      return Optional.of(
          "several nodes have a copy; choose one with 'skep volume move %s NODE'"
              .formatted(target));
    }
    Node node = nodes.getFirst();
    if (node.isDown()) {
      return Optional.of("node " + node.meta().name() + " is down");
    }
    Optional<Volume> bound = state.volumeByName(target).filter(volume -> volume.node() != null);
    if (bound.filter(Volume::hasLostBoundCopy).isPresent()) {
      return Optional.of(describeLoss(VolumeRecovery.describeLoss(state, bound.get()), node));
    } else if (bound.map(Volume::former).isPresent()) {
      // After a failback, the snapshot would be the latest one, but lack the primary's last writes.
      return Optional.of(
          ("no task has started on node %s since the failover, which can therefore be undone; start"
                  + " the volume's services, or scale them to 0 to keep this copy")
              .formatted(node.meta().name()));
    }
    boolean outdated =
        bound
            .map(Volume::isMissingOrOutdated)
            .orElseGet(() -> VolumeRecovery.findLeftBehind(state, target, node).isPresent());
    return outdated
        ? Optional.of(
            "the copy on node " + node.meta().name() + " is outdated; see 'skep volume ls'")
        : Optional.empty();
  }

  /**
   * Explains that a volume cannot be saved, because its node no longer has it. A run's history
   * keeps this message after the volume is restored, so it must not advise a restore.
   */
  public static String describeMissing(Node node) {
    return describeLoss("was deleted", node);
  }

  private static String describeLoss(String loss, Node node) {
    return "the volume %s on node %s; see 'skep status'".formatted(loss, node.meta().name());
  }

  /** Returns an error if a secret of the repository does not exist. */
  public static Optional<String> findMissingSecret(ClusterState state, BackupSpec spec) {
    // The name is omitted, because users sometimes enter the credential instead.
    return spec.repository().secrets().entrySet().stream()
        .filter(entry -> state.idByName(Kind.SECRET, entry.getValue()).isEmpty())
        .map(Map.Entry::getKey)
        .sorted()
        .findFirst()
        .map(key ->
            "the secret in 'repository.secrets.%s' does not exist; create it with 'skep secret create'"
                .formatted(key));
  }
}
