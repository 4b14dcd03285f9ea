package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A named local volume and its copies on the cluster's nodes.
 *
 * @param name the volume's name
 * @param nodeId the ID of the node to which the volume is bound, or empty if it is not bound
 * @param node the hostname of that node, or empty
 * @param move the move in progress, or null
 * @param moveError why the latest move failed, or empty
 * @param moveFailure the code and arguments of {@code moveError}, or null
 * @param hold {@code being backed up} or {@code being restored} while that keeps the tasks stopped,
 *     or empty
 * @param startingServices the services that follow the binding and have a task that is not running
 *     yet
 * @param startError why one of those services last failed on the bound node, or empty
 * @param pauseMillis the longest time from the request to stop a task until its replacement was
 *     running, among the running tasks that were replaced for a reason such as a move; or null
 * @param copies the copies, starting with the bound one
 * @param divergedCopies the names of the volumes in which former primaries keep the data that they
 *     had at a failover, sorted. This includes those that still await their name.
 * @param lastBackup the latest complete snapshot that the cluster has recorded, or null
 * @param standby the standby copy, or null if no service asks for one
 * @param history all copies, newest first, including snapshots and copies that have other names
 */
public record VolumeView(
    String name,
    String nodeId,
    String node,
    @Nullable Move move,
    String moveError,
    @Nullable ReasonView moveFailure,
    String hold,
    List<String> startingServices,
    String startError,
    @Nullable Long pauseMillis,
    List<Copy> copies,
    List<String> divergedCopies,
    @Nullable Snapshot lastBackup,
    @Nullable StandbyView standby,
    List<HistoryEntry> history) {
  public VolumeView {
    startingServices = Immutable.list(startingServices);
    copies = Immutable.list(copies);
    divergedCopies = Immutable.list(divergedCopies);
    history = Immutable.list(history);
  }

  /**
   * A copy from which the volume's services might continue.
   *
   * @param role the copy's relation to the volume. Allowed values: {@code newer}, {@code primary},
   *     {@code outdated}, {@code standby}, {@code snapshot}, {@code diverged}, {@code retained},
   *     {@code pre-restore}, {@code released}, {@code previous}, {@code unknown}, {@code
   *     recreated}, {@code incomplete} or {@code missing}.
   * @param name the name of the volume that has the data, or the short ID of a snapshot
   * @param node the hostname of the node that has the copy, or empty for a snapshot
   * @param backup the name of the backup that saved a snapshot, or empty
   * @param time the time after which the copy lacks writes, or null if it is current or that is
   *     unknown
   * @param command the shell command that continues from the copy, or empty if there is none. A
   *     comment at its end states what the user must do first.
   */
  public record HistoryEntry(
      String role,
      String name,
      String node,
      String backup,
      @Nullable Instant time,
      String command) {}

  /**
   * A move in progress.
   *
   * @param nodeId the ID of the node that receives the data
   * @param node the hostname of that node
   * @param phase the current phase. Allowed values: {@code copying} while the tasks run, {@code
   *     stopping} until they have stopped, and then {@code finishing}. A failover is {@code
   *     fencing}, and then {@code promoting}.
   * @param volumes the names of all volumes that move together, sorted
   * @param bytesPerSecond the bandwidth limit while the tasks run, or 0 for none
   * @param budgetWait why a disruption budget does not allow the tasks to stop now, or null
   */
  public record Move(
      String nodeId,
      String node,
      String phase,
      List<String> volumes,
      long bytesPerSecond,
      @Nullable ReasonView budgetWait) {
    public Move {
      volumes = Immutable.list(volumes);
    }
  }

  /**
   * The progress of a move, which the leader keeps in memory only.
   *
   * @param pass the number of the latest pass under this leader, or 0 before the first pass and
   *     during a wait
   * @param doneBytes the total size of the files that the pass has copied
   * @param totalBytes the total size of the files that the pass is known to need
   * @param waitingFor {@code backup}, {@code job}, {@code dependency}, {@code budget}, {@code
   *     image}, {@code nodes}, {@code tasks}, {@code inventory}, or empty
   */
  public record MoveStatus(int pass, long doneBytes, long totalBytes, String waitingFor) {
    /** The status if the volume is not being moved, or if the leader is unreachable. */
    public static final MoveStatus UNKNOWN = new MoveStatus(0, 0, 0, "");

    public MoveStatus {
      waitingFor = Immutable.string(waitingFor);
    }
  }

  /**
   * The volume on one node.
   *
   * @param nodeId the node's ID
   * @param node the node's hostname
   * @param nodeState the node's state. Allowed values: {@code ready}, {@code down}, {@code
   *     unknown}, {@code disconnected}, or {@code removed} if it has left the cluster.
   * @param status the copy's relation to the binding. Allowed values: {@code bound}, {@code
   *     missing}, {@code recreated}, {@code outdated}, {@code newer}, {@code diverged}, {@code
   *     unbound}, {@code released}, {@code standby}, {@code retained} or {@code incomplete}.
   * @param sizeBytes the total size of the files, or null if it was not requested or is unknown
   * @param sizeError why the node could not be queried for the size, or empty
   * @param services the names of the services that use this copy
   */
  public record Copy(
      String nodeId,
      String node,
      String nodeState,
      String status,
      @Nullable Long sizeBytes,
      String sizeError,
      List<String> services) {
    public Copy {
      services = Immutable.list(services);
    }
  }

  /**
   * A complete snapshot of the volume.
   *
   * @param id the short ID of the snapshot
   * @param backup the name of the backup that saved it
   * @param time the time at which the snapshot was started; later changes may be absent from it
   * @param onVolumeDisk whether the repository is on the volume's own file system
   */
  public record Snapshot(String id, String backup, Instant time, boolean onVolumeDisk) {}

  /**
   * A request to move a volume.
   *
   * @param node (required) the ID, ID prefix or hostname of the node that receives the data
   * @param replace whether to delete a volume with the same name on that node
   * @param bytesPerSecond the bandwidth limit while the tasks run, at least 1024, or 0 (the
   *     default) for none
   */
  public record MoveRequest(String node, boolean replace, long bytesPerSecond) {
    public MoveRequest {
      node = Immutable.string(node);
    }
  }

  /**
   * The result of a request that changes a volume.
   *
   * @param volume the volume after the change, without sizes
   * @param warnings the consequences that the user should know about
   * @param blocked whether a service cannot start on the target node of a move, which a warning
   *     explains
   */
  public record Outcome(VolumeView volume, List<String> warnings, boolean blocked) {
    public Outcome {
      warnings = Immutable.list(warnings);
    }
  }
}
