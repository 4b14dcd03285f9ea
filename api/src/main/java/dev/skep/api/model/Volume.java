package dev.skep.api.model;

import dev.skep.api.Id;
import dev.skep.api.SinceLevel;
import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The binding of a named local volume to the node that has its data. A binding belongs to no
 * service or stack, so it remains when they are removed.
 *
 * @param meta the metadata; the name is the volume's name on the Docker Engine
 * @param node the ID of the bound node, which may be down or may have left the cluster; null if the
 *     volume is not bound, for example after it was released
 * @param hostname the hostname of the bound node when the volume was bound, or empty if the volume
 *     is neither bound nor {@linkplain #leftBehind left behind}
 * @param provisional whether no container is known to have mounted the volume yet. A provisional
 *     binding is dropped if its tasks terminate without creating a container.
 * @param missing whether the bound instance was deleted. The node may have a re-created volume with
 *     the same name. No task that follows the binding starts in this case.
 * @param move the move in progress, or null
 * @param releasedNodes the nodes whose copy of the volume was given up, oldest first and at most
 *     {@link #MAX_RELEASED_NODES}. The scheduler ignores these copies when it binds the volume.
 * @param hold the hold of a backup or restore, or null
 * @param moveFailure why the latest move failed, or null. A new move or binding clears it.
 * @param generation the revision at which the current instance was bound, or 0 if the volume is not
 *     bound. It also increases across restores of the cluster state. The commit replaces 0.
 * @param lineage the generation with which the current data began, or 0 if the volume is not bound.
 *     A move or restore continues the lineage, and the first binding after a release starts a new
 *     one. The commit replaces 0.
 * @param stamped whether the bound node has reported the {@link #stamp}. From then on, a volume
 *     without it is not the bound instance.
 * @param newer the latest stamp that a node has reported from a generation that the cluster state
 *     has lost in a restore, or null. No task that follows the binding runs while there is one.
 * @param restore the ID of the latest restore that replaced the data of this lineage, or null
 * @param networks the names of the networks that the target of a move joins ahead of the tasks, so
 *     that they need not wait for them. The list is kept until the target has reported the stamp.
 * @param standby the state of the standby copy, or null if no service asks for one
 * @param diverged the copies that failovers have left on former primaries and that have not been
 *     renamed yet, oldest first and at most {@link #MAX_RELEASED_NODES}
 * @param position the highest {@linkplain VolumeMark counter} that the bound instance had at a
 *     round, or 0. A node whose counter is lower has gone back in time.
 * @param former the primary before the latest failover, until a task is about to start on the
 *     promoted copy; otherwise null. No task that follows the binding starts while there is one.
 * @param promotedRound the time of the standby round with which this generation began, or null if
 *     no failover began it
 * @param releaseRevision the revision at which a node was last added to {@code releasedNodes}, or 0
 *     if that is not recorded. Only copies of earlier generations are released. The commit replaces
 *     0.
 */
@Withers
public record Volume(
    Metadata meta,
    @Nullable Id node,
    String hostname,
    boolean provisional,
    boolean missing,
    @Nullable Move move,
    List<Id> releasedNodes,
    @Nullable Hold hold,
    @Nullable Reason moveFailure,
    long generation,
    long lineage,
    boolean stamped,
    @Nullable VolumeStamp newer,
    @Nullable Id restore,
    List<String> networks,
    @Nullable Standby standby,
    List<DivergedCopy> diverged,
    @SinceLevel(2) long position,
    @SinceLevel(2) @Nullable FormerPrimary former,
    @SinceLevel(2) @Nullable Instant promotedRound,
    @SinceLevel(2) long releaseRevision)
    implements Resource, VolumeBuilder.With {
  /** The volume label that opts a mount out of pinning if its value is {@code false}. */
  public static final String PIN_LABEL = "dev.skep.pin";

  /**
   * The volume label that holds the {@link StackExpiry#owner} of the expiring stack that created
   * the volume. The engine sets labels only when it creates a volume, and never changes them.
   */
  public static final String OWNER_LABEL = "dev.skep.volume-owner";

  /** The name prefix of the containers that read a stamp, or mark a copy or a deletion. */
  public static final String HELPER_PREFIX = "skep-volume-helper-";

  /** Maximum number of released nodes that a volume records. The oldest are dropped first. */
  public static final int MAX_RELEASED_NODES = 100;

  private static final Pattern ANONYMOUS = Pattern.compile("[0-9a-f]{64}");

  /**
   * A move of the volume's data from the bound node to another node. The volumes that move together
   * have the same attempt, and change their phase in the same commit.
   *
   * @param target the ID of the node that receives the data
   * @param attempt a unique ID that distinguishes this move from earlier moves to the same node
   * @param replace whether a volume with the same name on the target may be deleted
   * @param bytesPerSecond the bandwidth limit while the tasks run, or 0 for none
   * @param phase the current phase
   * @param copy the ID of the verified copy in {@link Phase#SWITCHING}, and otherwise empty. A
   *     failover has the ID of the standby copy in all phases.
   * @param failover the state of a failover, or null if the move copies the data
   */
  @Withers
  public record Move(
      Id target,
      Id attempt,
      boolean replace,
      long bytesPerSecond,
      Phase phase,
      String copy,
      @Nullable Failover failover)
      implements VolumeMoveBuilder.With {
    /** The phases. A move never returns to an earlier one, so a verified copy stays current. */
    public enum Phase {
      /** The data is copied while the tasks run. */
      COPYING,
      /** The tasks that follow the binding stop, and the last changes are copied. */
      STOPPING,
      /** The copy is verified, and is about to be bound. */
      SWITCHING
    }

    public Move {
      copy = Immutable.string(copy);
    }

    /** Creates a move without a bandwidth limit that fails if the target already has the volume. */
    public Move(Id target, Id attempt) {
      this(target, attempt, false, 0, Phase.COPYING, "", null);
    }

    /** Returns whether the tasks that follow the binding must not run. */
    public boolean stopsTasks() {
      return phase != Phase.COPYING;
    }
  }

  /**
   * A lease that keeps the volume's tasks stopped. It ends with its operation at the latest.
   *
   * @param operation one of the {@link ScheduledBackup#operations}
   * @param until the time at which the hold of a backup expires, or null for a restore
   */
  public record Hold(Id operation, @Nullable Instant until) {}

  /** The {@link #generation} and the lowest possible counter of a volume when it failed over. */
  public record FormerPrimary(long generation, long position) {}

  public Volume {
    hostname = Immutable.string(hostname);
    releasedNodes = Immutable.list(releasedNodes);
    networks = Immutable.list(networks);
    diverged = Immutable.list(diverged);
  }

  /**
   * Returns whether a name has the format that the engine generates for anonymous volumes. Only
   * version 23 and later also label such volumes.
   */
  public static boolean isAnonymous(String name) {
    return ANONYMOUS.matcher(name).matches();
  }

  /** Returns the value of the {@link #OWNER_LABEL} among a volume's labels, if it is valid. */
  public static Optional<Id> ownerIn(Map<String, String> labels) {
    return Optional.ofNullable(labels.get(OWNER_LABEL)).flatMap(Id::tryParse);
  }

  /** Creates a volume that is not bound to a node. */
  public static Volume unbound(Metadata meta) {
    return new Volume(
        meta, null, "", false, false, null, List.of(), null, null, 0, 0, false, null, null,
        List.of(), null, List.of(), 0, null, null, 0);
  }

  /** Creates a volume that is bound to the given node. */
  public static Volume bound(Metadata meta, Node node) {
    return unbound(meta).boundTo(node);
  }

  /** Returns the volume's name on the Docker Engine. */
  public String name() {
    return meta.name();
  }

  /** Returns whether the tasks that follow the binding must not run. */
  public boolean blocksTasks() {
    return (move != null && move.stopsTasks()) || hold != null;
  }

  /** Returns whether the volume is held or is being moved, even if its tasks still run. */
  public boolean isBusy() {
    return move != null || hold != null;
  }

  /** Returns whether a move or a failover is in progress. */
  public boolean isRelocating() {
    return move != null;
  }

  /** Returns whether a move or a failover is about to bind the volume to the given node. */
  public boolean isRelocatingTo(Id other) {
    return move != null && move.target().equals(other);
  }

  /** Returns whether a failover is in progress. */
  public boolean isFailingOver() {
    return move != null && move.failover() != null;
  }

  /** Returns the failover in progress, or empty if there is none. */
  public Optional<Failover> failover() {
    return Optional.ofNullable(move).map(Move::failover);
  }

  /** Returns the node that joins the {@link #networks}, or empty if there are none. */
  public Optional<Id> joiningNode() {
    return Optional.ofNullable(move == null ? node : move.target())
        .filter(_ -> !networks.isEmpty());
  }

  /** Returns whether a backup run or restore holds the volume. */
  public boolean isHeld() {
    return hold != null;
  }

  /** Returns whether a restore holds the volume. */
  public boolean isHeldForRestore() {
    return hold != null && hold.until() == null;
  }

  /** Returns when the hold of a backup run expires, or empty if no run holds the volume. */
  public Optional<Instant> holdExpiry() {
    return Optional.ofNullable(hold).map(Hold::until);
  }

  /** Returns whether the given backup run or restore holds the volume. */
  public boolean isHeldBy(Id operation) {
    return hold != null && hold.operation().equals(operation);
  }

  /** Returns why the volume {@link #isBusy}, for example {@code being moved}. */
  public String activity() {
    return hold == null
        ? failover().isPresent() ? "failing over" : "being moved"
        : hold.until() == null ? "being restored" : "being backed up";
  }

  /** Returns whether the volume is bound, but no container is known to have mounted it. */
  public boolean awaitsFirstMount() {
    return provisional;
  }

  /** Returns whether the volume is bound to a copy that can have data. */
  public boolean isEstablished() {
    return node != null && !provisional;
  }

  /** Returns whether the bound instance was deleted, even if another node has a newer copy. */
  public boolean hasLostBoundCopy() {
    return missing;
  }

  /** Returns the stamp that the bound instance must have, or empty until its node reports it. */
  public Optional<VolumeStamp> expectedStamp() {
    return stamped ? Optional.of(stamp()) : Optional.empty();
  }

  /** Returns whether the bound node does not have the current data. */
  public boolean isMissingOrOutdated() {
    return missing || newer != null;
  }

  /** Returns whether a node has the copy that was bound in the generation of {@link #newer}. */
  public boolean hasNewerCopyOn(Node other) {
    @Nullable VolumeStamp found = other.description().volumeStamp(name());
    return newer != null
        && found != null
        && found.bound()
        && found.supersedes(stamp())
        && !newer.supersedes(found);
  }

  /** Returns the stamp of the bound instance. */
  public VolumeStamp stamp() {
    return new VolumeStamp(id(), generation, hostname, true);
  }

  /** Returns whether a copy with the given stamp, or with none, can be the bound instance. */
  public boolean matches(@Nullable VolumeStamp found) {
    return !stamped || (found != null && found.isSameInstance(stamp()));
  }

  /**
   * Returns a copy that is bound to whichever instance the given node has, and has no move in
   * progress. Its commit starts a new generation. The standby keeps its copies on other nodes, so a
   * caller that also changes the data must use {@link #withRetiredStandby}.
   */
  public Volume boundTo(Node target) {
    return unbound(meta)
        .withNode(target.id())
        .withHostname(target.meta().name())
        .withReleaseRevision(releaseRevision)
        .withReleasedNodes(releasedNodes)
        .withoutReleaseOf(target.id())
        .withDiverged(diverged.stream().filter(it -> !it.node().equals(target.id())).toList())
        .withHold(hold)
        .withLineage(lineage)
        .withRestore(restore)
        .withStandby(standby == null ? null : standby.without(target.id()).withProblem(null));
  }

  /** Returns a copy whose standby no longer belongs to its data. See {@link Standby#retired}. */
  public Volume withRetiredStandby() {
    return withStandby(standby == null ? null : standby.retired());
  }

  /**
   * Returns whether the drain of the bound node has found a switchover impossible, or it failed.
   */
  public boolean hasGivenUpSwitchover() {
    return moveFailure != null
        && (moveFailure.is(ReasonCode.SWITCHOVER_FAILED)
            || moveFailure.is(ReasonCode.SWITCHOVER_UNAVAILABLE));
  }

  /** Returns whether a standby copy holds a round, so that the volume's record must be kept. */
  public boolean hasStandbyRounds() {
    return standby != null && standby.rounds().findAny().isPresent();
  }

  /** Returns a copy that is bound to the same instance under the new node ID of its host. */
  public Volume takenOverBy(Node successor) {
    @Nullable VolumeStamp found = successor.description().volumeStamp(name());
    // The successor can have reported the first stamp before it took over.
    boolean reported = stamped || (found != null && found.isSameInstance(stamp()));
    Volume moved =
        boundTo(successor)
            .withGeneration(generation)
            .withStamped(reported)
            .withNewer(newer)
            .withPosition(position)
            .withFormer(former);
    return moved.withMissing(stamped ? !matches(found) : missing);
  }

  /** Returns a copy whose standby no longer refers to the given node. */
  public Volume withoutStandbyCopyOn(Id other) {
    return standby == null
        ? this
        : withStandby(
            standby
                .without(other)
                .withRetained(
                    standby.retained().stream()
                        .filter(it -> !it.copy().node().equals(other))
                        .toList()));
  }

  /** Returns an unbound copy that also ignores the data on the given nodes. */
  public Volume released(Collection<Id> nodes) {
    return unbound(meta)
        .withHold(hold)
        .withDiverged(diverged)
        .withStandby(standby)
        .withRetiredStandby()
        .withReleasedNodes(releasedNodes)
        .withReleaseRevision(releaseRevision)
        .ignoring(nodes);
  }

  /**
   * Returns this bound volume after its slot has continued without it. Unlike after a release, its
   * data is not given up, so a service that mounts it by name still needs that copy.
   */
  public Volume leftBehind() {
    return released(Stream.ofNullable(node).toList()).withHostname(hostname);
  }

  /** Returns whether this volume was {@linkplain #leftBehind left behind}, and not given up. */
  public boolean isLeftBehind() {
    return node == null && !hostname.isEmpty();
  }

  /** Returns a copy that no longer ignores the data on a node. */
  public Volume withoutReleaseOf(Id other) {
    return withReleasedNodes(releasedNodes.stream().filter(id -> !id.equals(other)).toList());
  }

  /** Returns a copy that also records a diverged copy. */
  public Volume leaving(DivergedCopy copy) {
    int excess = Math.max(0, diverged.size() + 1 - MAX_RELEASED_NODES);
    return withDiverged(Stream.concat(diverged.stream(), Stream.of(copy)).skip(excess).toList());
  }

  /** Returns a copy with the same binding that also ignores the data on the given nodes. */
  public Volume ignoring(Collection<Id> nodes) {
    List<Id> all = Stream.concat(releasedNodes.stream(), nodes.stream()).distinct().toList();
    int excess = Math.max(0, all.size() - MAX_RELEASED_NODES);
    return withReleasedNodes(all.subList(excess, all.size()))
        .withReleaseRevision(releasedNodes.containsAll(nodes) ? releaseRevision : 0);
  }
}
