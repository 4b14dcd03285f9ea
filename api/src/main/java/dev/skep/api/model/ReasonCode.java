package dev.skep.api.model;

import static dev.skep.api.model.Remedy.destructive;
import static dev.skep.api.model.Remedy.safe;

import dev.skep.api.value.Strings;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The catalog of {@linkplain Reason reasons}. Each constant declares its meaning, its parameters,
 * the template of its message, and its remedies with the safe ones first. The reference page
 * docs/reference/reasons.md is generated from it.
 *
 * <p>Templates of messages and remedies use this syntax:
 *
 * <ul>
 *   <li>{@code {name}} is the value of a parameter.
 *   <li>{@code {name|is|are}} is the first form if the value is 1 or empty, and otherwise the
 *       second. With two empty forms, it only makes an optional section depend on the value.
 *   <li>{@code {causes}} is the messages of the causes, separated by commas.
 *   <li>{@code {remedy1}} is the command of the first remedy, and so on.
 *   <li>{@code [text]} is omitted if a placeholder in it has an empty value.
 *   <li>A remedy is omitted, and its placeholder is empty, if its command has an empty placeholder.
 * </ul>
 *
 * <p>Codes and parameter names are stored and are part of the API, so a released one must not be
 * renamed. Messages and remedies may change.
 */
public enum ReasonCode {
  // ---- scheduling

  NO_SUITABLE_NODE(
      "No node can run the task. `filters` is Swarm's summary, and the causes count the "
          + "nodes that are excluded for each reason.",
      "filters, nodes",
      "no suitable node[ ({filters}); 0/{nodes} nodes are available: {causes}]"),
  NO_ELIGIBLE_NODE(
      "A global service or job has no node to run on.",
      "",
      "no available node satisfies the placement constraints"),

  // ---- causes that exclude nodes; the count is omitted if the enclosing reason names the node

  NODE_DRAINED("The node is drained.", "nodes", "[{nodes} ]{nodes|is|are} drained"),
  NODE_PAUSED("The node is paused.", "nodes", "[{nodes} ]{nodes|is|are} paused"),
  NODE_FLAPPING(
      "The node keeps losing its connection to the managers.",
      "nodes",
      "[{nodes} ]{nodes|is|are} flapping"),
  NODE_DISK_PRESSURE(
      "The node has a nearly full disk, so it gets no task that can run elsewhere.",
      "nodes",
      "[{nodes} ]{nodes|is|are} under disk pressure"),
  NODE_DOWN("The node is down.", "nodes", "[{nodes} ]{nodes|is|are} down"),
  GLOBAL_TASK_NODE_DOWN(
      "The node of a global service's task is down. The task is kept, because it may still be running.",
      "node",
      "node {node} is down"),
  NODE_DISCONNECTED("The node is disconnected.", "nodes", "[{nodes} ]{nodes|is|are} disconnected"),
  NODE_CONNECTING(
      "The node might run the task, but has not connected to the current leader yet. It "
          + "becomes ready or is marked down within its grace period, so the wait is not a "
          + "failure.",
      "nodes",
      "[{nodes} ]{nodes|is|are} still connecting"),
  NODE_STATE_UNKNOWN(
      "The node has not connected to the current leader, and is not expected to run the "
          + "task soon.",
      "nodes",
      "[{nodes} ]{nodes|is|are} in an unknown state"),
  NODE_REMOVED(
      "The node has left the cluster.", "nodes", "[{nodes} ]{nodes|has|have} left the cluster"),
  INSUFFICIENT_RESOURCE(
      "The node cannot reserve the CPU, memory, or generic resource that the task requests.",
      "nodes, resource",
      "[{nodes} ]{nodes|has|have} insufficient {resource}"),
  PLUGIN_MISSING(
      "The node does not have a plugin that the task needs, or the plugin is disabled.",
      "nodes, plugin",
      "[{nodes} ]{nodes|is|are} missing plugin {plugin} (install or enable it with 'docker plugin')"),
  CONSTRAINT_MISMATCH(
      "The node does not satisfy a placement constraint.",
      "nodes, constraint",
      "[{nodes} ]{nodes|does|do} not match {constraint}"),
  NODE_DEDICATED(
      "The node is reserved for the services that request its dedication.",
      "nodes, name",
      "[{nodes} ]{nodes|is|are} dedicated to {name}"),
  NODE_NOT_DEDICATED(
      "The service runs only on dedicated nodes.",
      "nodes, name",
      "[{nodes} ]{nodes|is|are} not dedicated to {name}"),
  AFFINITY_MISMATCH(
      "A `with` rule requires a task of another service on the node, or on a node with the same value of a label.",
      "nodes, service, label",
      "[{nodes} ]{nodes|has|have} no task of {service}[ in the same {label}] ('with' rule)"),
  ANTI_AFFINITY_CONFLICT(
      "An `apart` rule of either service excludes the node. A task counts until it has stopped, and also while it waits for the node of its volume.",
      "nodes, service, label",
      "[{nodes} ]{nodes|has|have} a task of {service}[ in the same {label}] ('apart' rule)"),
  PLATFORM_MISMATCH(
      "The image does not support the node's platform.",
      "nodes, platform",
      "[{nodes} ]{nodes|has|have} platform {platform}"),
  ENGINE_TOO_OLD(
      "The node's Docker Engine does not support a feature that the task uses.",
      "nodes, requirement",
      "[{nodes} ]{nodes|does|do} not have {requirement}"),
  ENCRYPTION_UNSUPPORTED(
      "The node cannot join encrypted networks.",
      "nodes, error",
      "[{nodes} ]{nodes|does|do} not support encrypted networks ({error})"),
  HOST_PORT_IN_USE(
      "Another task on the node publishes the same host-mode port.",
      "nodes, port",
      "[{nodes} ]{nodes|has|have} port {port} in use"),
  REPLICA_LIMIT_REACHED(
      "The node runs the maximum number of the service's replicas.",
      "nodes, limit",
      "[{nodes} ]{nodes|has|have} reached the per-node replica limit of {limit}"),
  OTHER_NODES_EXCLUDED(
      "The nodes are excluded for reasons that are too many to list.",
      "nodes",
      "[{nodes} ]{nodes|is|are} excluded for other reasons"),

  // ---- volumes

  VOLUME_NODE_DOWN(
      Category.VOLUME_UNAVAILABLE,
      "The node that has the task's volume is down. The task starts when the node returns.",
      "volume, node",
      "waiting for volume {volume} on node {node}, which is down; wait for the node, or start it"
          + "[; if it is lost, {causes}]"),
  VOLUME_NODE_SHUT_DOWN(
      Category.VOLUME_UNAVAILABLE,
      "The node that has the task's volume has announced a shutdown or a reboot.",
      "volume, node",
      "waiting for volume {volume} on node {node}, which is rebooting or was shut down; wait for "
          + "the node, and the task starts again with its data"),
  SLOT_VOLUME_NODE_SHUT_DOWN(
      Category.VOLUME_UNAVAILABLE,
      "The node that has the task's anonymous volume has announced a shutdown or a reboot.",
      "volume, node",
      "waiting for volume {volume} on node {node}, which is rebooting or was shut down; if the node"
          + " is not back within 5 minutes, the task starts on another one without that data"),
  SLOT_VOLUME_MOVE_FAILED(
      Category.VOLUME_UNAVAILABLE,
      "The task's anonymous volume could not follow it to another node. skep tries again.",
      "volume, node",
      "waiting for volume {volume}, which could not be moved from node {node}: {causes}; fix the"
          + " cause, or let the task run on that node again; as a last resort, run 'skep volume"
          + " release --force {volume}' to continue without its data"),
  VOLUME_NODE_UNSUITABLE(
      Category.VOLUME_UNAVAILABLE,
      "The node that has the task's volume cannot run the task. `target` is a node to which the "
          + "volume can be moved, and `availability` is set if the node is drained or paused.",
      "volume, node, target, availability",
      "waiting for volume {volume} on node {node}, which {causes}[; to use another node, run"
          + " '{remedy1}'][; to use this node, run '{remedy2}']",
      safe("skep volume move {volume} {target}", "move the volume to another node"),
      safe("skep node update --availability active {node}{availability||}", "activate the node")),
  VOLUME_COPY_INCOMPLETE(
      Category.VOLUME_UNAVAILABLE,
      "The task needs a new volume, and its only possible nodes have an incomplete copy with that "
          + "name, such as the standby copy of a volume that was released.",
      "volume, node",
      "volume {volume} cannot be created on node {node}, which has an incomplete copy with that "
          + "name; it may be the only copy of the data, so check the copies with '{remedy1}', and make another node available or save its files; then, to start with an empty volume there, run '{remedy2}'",
      safe("skep describe volume {volume}", "list the copies of the volume"),
      destructive("skep volume rm --force --node {node} {volume}", "delete the incomplete copy")),
  VOLUME_NODE_REMOVED(
      Category.VOLUME_UNAVAILABLE,
      "The node that has the task's volume has left the cluster.",
      "volume, node",
      "waiting for volume {volume} on node {node}, which left the cluster; join the host again"
          + "[; if it is lost, {causes}]"),
  VOLUME_MISSING(
      Category.VOLUME_UNAVAILABLE,
      "The task's volume was deleted on its node.",
      "volume, node",
      "waiting for volume {volume}, which was deleted on node {node} (or is hidden until you undo a change of the engine's userns-remap or data-root)[; {causes}]"),
  VOLUME_RECREATED(
      Category.VOLUME_UNAVAILABLE,
      "The task's volume was deleted on its node, and the volume that now has its name is another one. After a release, the task uses that volume.",
      "volume, node",
      "waiting for volume {volume}, which was deleted on node {node}; the volume that has this name there now does not have its data[; {causes}]"),
  VOLUME_REWOUND(
      Category.VOLUME_UNAVAILABLE,
      "The task's volume has gone back in time, for example because its host was restored from a disk image. Another copy or a snapshot may have later writes.",
      "volume, node",
      "waiting for volume {volume}, which has gone back in time on node {node} and lacks later writes[; {causes}]"),
  VOLUME_OUTDATED(
      Category.VOLUME_UNAVAILABLE,
      "The cluster state was restored from a backup that is older than a move, restore, or release of the task's volume.",
      "volume, node, newerNode",
      "waiting for volume {volume}, whose copy on node {node} is older than the copy on node {newerNode}; run '{remedy1}' to use the newer copy, or if that is lost, '{remedy2}'",
      safe("skep volume move {volume} {newerNode}", "use the newer copy"),
      destructive("skep volume release --force {volume}", "give up the newer copy")),
  VOLUME_LEFT_BEHIND(
      Category.VOLUME_UNAVAILABLE,
      "The task's volume is not bound, and the only usable copy was left behind by a move or restore.",
      "volume, node, newerNode",
      "waiting for volume {volume}, whose copy on node {node} has been outdated since the volume was bound to node {newerNode}[; {causes}]; to use the outdated copy, run '{remedy1}'",
      destructive("skep volume move {volume} {node}", "continue with the outdated copy")),
  VOLUME_UNCONFIRMED(
      Category.VOLUME_UNAVAILABLE,
      "After the cluster was restored or forced, a node that might have a newer copy of the volume has not reconnected.",
      "volume, node",
      "waiting for volume {volume}, of which node {node} may have a newer copy; check that node with '{remedy1}', and wait for it or reconnect it; if it is lost, run '{remedy2}' to continue without any later writes on it",
      safe("skep describe node {node}", "check whether the node has reconnected"),
      destructive("skep node rm --force {node}", "continue without the data on that node")),
  VOLUMES_ON_DIFFERENT_NODES(
      Category.VOLUME_UNAVAILABLE,
      "Two volumes of the task are on different nodes.",
      "volume, node, otherVolume, otherNode",
      "waiting for volume {volume} on node {node} and volume {otherVolume} on node "
          + "{otherNode}, which must be on the same node; run '{remedy1}'",
      safe("skep volume move {otherVolume} {node}", "move {otherVolume} to the node of {volume}")),
  VOLUME_AMBIGUOUS(
      Category.VOLUME_UNAVAILABLE,
      "Several nodes have a volume with this name, and skep does not know which one has the"
          + " data.",
      "volume, nodes, releasedNodes",
      "waiting for volume {volume}, which exists on nodes {nodes}[ (and as a released copy,"
          + " which may be newer, on {releasedNodes})]; compare them with '{remedy1}', and choose a "
          + "copy with '{remedy2}' or with a placement constraint",
      safe("skep volume inspect --pretty {volume}", "list the copies and their sizes"),
      safe("skep volume move {volume} NODE", "use the copy on that node")),
  VOLUME_NOT_LISTED(
      Category.VOLUME_BUSY,
      "A node that might have the task's volume has not reported its volumes yet.",
      "volume, node",
      "waiting for volume {volume}, which may exist on node {node}; the node has not listed"
          + " its volumes"),
  VOLUME_MOVING(
      Category.VOLUME_BUSY,
      "The task's volume is being moved.",
      "volume, node",
      "waiting for volume {volume}, which is being moved from node {node}"),
  VOLUME_FAILING_OVER(
      Category.VOLUME_BUSY,
      "The standby copy of the task's volume is being promoted. `time` is that of the copy.",
      "volume, node, time",
      "waiting for volume {volume}, which is failing over from node {node} to the standby copy of {time}[; {causes}]"),
  VOLUME_BACKING_UP(
      Category.VOLUME_BUSY,
      "A backup has stopped the tasks that use the volume.",
      "volume",
      "waiting for volume {volume}, which is being backed up"),
  VOLUME_RESTORING(
      Category.VOLUME_BUSY,
      "The task's volume is being restored from a backup.",
      "volume",
      "waiting for volume {volume}, which is being restored"),
  VOLUME_IN_USE(
      "The previous task has not stopped using the volume yet.",
      "volume, node",
      "waiting for the previous task to stop using volume {volume} on node {node}"),

  // ---- waits for the files of a bind mount

  HOST_PATH_UNAVAILABLE(
      Category.VOLUME_UNAVAILABLE,
      "The node that has the files of the task's bind mount cannot run the task. `inactiveNode` is set if it is drained or paused, and `removed` if it has left the cluster.",
      "path, node, service, inactiveNode, removed, label",
      "waiting for the files in {path} on node {node}, which {causes}[; to use this node, run '{remedy1}']"
          + "; to use another node[ or a host that has joined again{removed||}], copy the files there, run '{remedy3}', and remove the label when the task runs",
      safe("skep node update --availability active {inactiveNode}", "activate the node"),
      safe("skep describe service {service}", "see where the task can run"),
      destructive(
          "skep service update --label-add {label} --constraint-add node.hostname==NODE {service}",
          "continue with the files of another node")),
  HOST_PATH_AMBIGUOUS(
      Category.VOLUME_UNAVAILABLE,
      "The source of a bind mount has files on several nodes, and they differ or are too large to compare. The service has not used the path yet.",
      "path, nodes, service",
      "nodes {nodes} each have their own files in {path}; choose the node with the right ones with a placement constraint or '{remedy1}', or, if any will do, declare the mount shared or disposable under 'x-skep.data'",
      safe(
          "skep service update --constraint-add node.hostname==NODE {service}",
          "choose the node that has the right files")),
  HOST_PATH_ELSEWHERE(
      Category.VOLUME_UNAVAILABLE,
      "The files of a bind mount are not on the node that has the task's volumes or its other files.",
      "path, nodes, otherNodes, service, label",
      "the files in {path} are on {nodes}, but the task's other data is on {otherNodes}; move its volumes to the files, or copy the files, run '{remedy2}', and remove the label when the task runs",
      safe("skep describe service {service}", "see the service's mounts"),
      destructive(
          "skep service update --label-add {label} --constraint-add node.hostname==NODE {service}",
          "continue with the files of another node")),
  HOST_PATH_NOT_INSPECTED(
      Category.VOLUME_BUSY,
      "A node has not reported yet whether it has files at the source of the task's bind mount.",
      "path, node",
      "waiting for node {node} to report whether it has files in {path}"),
  HOST_PATH_IN_USE(
      "The previous task has not stopped writing to the source of the bind mount yet.",
      "path, node",
      "waiting for the previous task to stop using {path} on node {node}"),

  // ---- ways to continue without the bound copy of a volume

  VOLUME_NEWER_COPY_AVAILABLE(
      "Another node has a copy that is newer than the unavailable bound one.",
      "volume, node",
      "run '{remedy1}' to continue with the newer copy on node {node}[, {causes}]",
      safe("skep volume move {volume} {node}", "use the newer copy")),
  VOLUME_FAILOVER_AVAILABLE(
      "Another node has a complete standby copy of the unavailable volume. `time` is that of the copy. `force` is set if the command needs `--force`, and `lostNode` if that node may still accept writes.",
      "volume, node, time, force, lostNode",
      "[power off node {lostNode} and ]run '{remedy1}' to continue with the standby copy of {time} on node {node}[, {causes}]",
      destructive(
          "skep volume failover [--force{force||} ]{volume}",
          "continue without the writes after {time}")),
  VOLUME_STANDBY_NODE_DOWN(
      "The node that has the standby copy of the unavailable volume is down too.",
      "node, time",
      "wait for node {node}, which is down but has a standby copy of {time}[, {causes}]"),
  VOLUME_STANDBY_PENDING(
      "The former primary is about to turn its volume into a standby copy.",
      "node, time",
      "fail over as soon as 'skep volume ls' shows the standby copy of {time} on node {node}[, {causes}]"),
  VOLUME_NOT_PROMOTED(
      "The automatic failover was refused or has failed.",
      "",
      "which skep has not promoted because {causes}"),
  VOLUME_OTHER_COPIES(
      "Other nodes may have writes that the first remedy gives up. `skep describe volume` lists their copies.",
      "nodes, count",
      "but first check {count|node|nodes} {nodes}, which may have a copy with more data than that"),
  VOLUME_OTHER_SNAPSHOT(
      "A snapshot from another node may be newer than the diverged copy, whose name has a time that a wrong clock may have set.",
      "snapshot",
      "but first check snapshot {snapshot} from another node, which may have more data than that"),
  VOLUME_LAST_RESORT(
      "The way to continue if the newest copy cannot be used.",
      "",
      "or as a last resort, {causes}"),
  VOLUME_DIVERGED_COPY_AVAILABLE(
      "The unavailable volume has no standby copy, but a failover has left a copy that is newer than any snapshot.",
      "copy, node",
      "check the older copy on node {node} with '{remedy1}'; to continue without the writes after the time in its name, power off any lost host, set \"name: {copy}\" for the volume in the stack file, and apply that file with the --abandon-volume flag that the apply asks for[, {causes}]",
      safe("skep volume inspect --pretty {copy}", "show the copy from before the failover")),
  VOLUME_RESTORABLE(
      "A backup has a complete snapshot of the unavailable volume. `time` is that of the latest one, and `backup` is set if a restore must name it.",
      "volume, backup, time, force, lostNode",
      "[power off node {lostNode} and ]run '{remedy1}' to continue with the snapshot of {time}[, {causes}]",
      destructive(
          "skep volume restore [--force{force||} ][--backup {backup} ]{volume}",
          "continue without the writes after {time}")),
  VOLUME_SNAPSHOT_UNKNOWN(
      "A backup covers the unavailable volume, but this cluster has recorded no snapshot that is still available.",
      "volume, backup, lostNode",
      "run '{remedy1}' to look for a snapshot to restore, and if there is none, "
          + "[power off node {lostNode} and ]run '{remedy2}' to continue without its data[, {causes}]",
      safe("skep backup snapshots {backup}", "list the snapshots in the repository"),
      destructive("skep volume release --force {volume}", "continue without the volume's data")),
  VOLUME_EARLIER_FILES(
      "The volume has gone back in time, and has no snapshot.",
      "volume",
      "run '{remedy1}' to continue with the earlier files[, {causes}]",
      destructive("skep volume release --force {volume}", "continue without the later writes")),
  VOLUME_WITHOUT_BACKUP(
      "No backup covers the unavailable volume.",
      "volume, force, lostNode",
      "[power off node {lostNode} and ]run '{remedy1}' to continue without its data, which no backup covers[, {causes}]",
      destructive(
          "skep volume release [--force{force||} ]{volume}", "continue without the volume's data")),

  // ---- failures of volume moves and restores

  VOLUME_MOVE_FAILED(
      "The latest move of the volume has failed. The volume is still bound to its previous node.",
      "node",
      "the move to node {node} failed: {causes}"),
  VOLUME_RESTORE_FAILED(
      "The restore has failed before it changed the volume.",
      "volume",
      "the restore failed, and volume {volume} is unchanged: {causes}"),
  VOLUME_SWITCH_FAILED(
      "The restore has failed while it switched to the restored data. Either the volume or the "
          + "staging volume has the previous data.",
      "volume, staging",
      "the restore failed, and volume {volume} may have exchanged its data with volume "
          + "{staging}: {causes}"),
  VOLUME_ALREADY_REPLACED(
      "The move has failed after it deleted the volume that `--replace` gave up.",
      "",
      "{causes}; the target's earlier copy was already deleted"),
  VOLUME_OPERATION_CANCELED("A user has canceled the move or restore.", "", "it was canceled"),
  VOLUME_OPERATION_NODE_UNAVAILABLE(
      "A node of the move or restore is not available.", "node", "node {node} {causes}"),
  CLUSTER_RESTORED(
      "The operation was in progress when the cluster state was saved.",
      "",
      "the cluster was restored from a backup"),
  CLUSTER_FORCED(
      "The operation was in progress in the state from which a new cluster was forced.",
      "",
      "a new cluster was forced"),
  BACKUP_TIMEOUT_EXCEEDED(
      "The operation has not finished within the timeout of its backup.",
      "timeout",
      "not finished within {timeout}; increase the backup's 'timeout'"),
  VOLUME_MOVE_STALLED(
      "The move has made no progress. `step` is `copying`, `copying or pulling`, `stopping`, or `flushing`.",
      "minutes, step",
      "no progress for {minutes} minutes while {step}"),
  VOLUME_USED_BY_JOB(
      "A job that uses the moving volume has not finished in time.",
      "job, minutes",
      "job {job} is still using the volume after {minutes} minutes; repeat the move when it has finished"),
  VOLUME_TARGET_FULL(
      "The target of the move does not have enough free space for the copy.",
      "node, needed, available",
      "node {node}: the copy needs {needed}, but only {available} is available; free space there, or choose another node"),
  STANDBY_DISK_FULL(
      "The standby's node has no room for two states of the volume. It keeps its last round.",
      "node, shortage",
      "node {node} has no room for the standby copy: {shortage}; free space there"),
  VOLUME_TARGET_UNSUITABLE(
      "A service of the volume can no longer run on the target of the move.",
      "service, node",
      "service {service} cannot run on node {node}, which {causes}"),
  NODE_LACKS_VOLUME(
      "The service reads a local volume that no service writes to, so skep does not copy it.",
      "node, volume",
      "node {node} lacks volume {volume}, which the service reads; skep does not copy a read-only volume, so create it on that node with the same files"),
  HOST_PATH_NOT_COPIED(
      "The service has a writable bind mount, whose files would stay behind on its node.",
      "service, path, label",
      "service {service} writes to the host path {path}, which skep does not copy; use a named volume or add ':ro', or, if the service can continue with another node's files, set its label '{label}' under 'deploy.labels' or with 'skep service update --label-add'"),
  BIND_SOURCE_MISSING(
      "The target of a move or the node of a standby lacks the source of a service's bind mount. The node repeats the check every minute.",
      "node, service, path",
      "node {node} lacks {path}, which service {service} mounts; skep does not copy bind mounts, so create it on that node with the same files"),
  SWITCHOVER_FAILED(
      "A switchover has failed while the volume's node was drained. The volume's tasks stop.",
      "volume",
      "{causes}; the drain does not try again, so fix the cause and run '{remedy1}'",
      safe("skep volume switchover {volume}", "repeat the switchover")),
  SWITCHOVER_UNAVAILABLE(
      "The volume's node is drained, and its standby cannot take over. The volume's tasks stop, "
          + "and the switchover starts when it becomes possible.",
      "volume",
      "volume {volume} cannot switch over to its standby: {causes}"),
  SWITCHOVER_WITHOUT_NODE(
      "The standby has no node to switch over to.", "", "the standby has no node yet[: {causes}]"),
  SWITCHOVER_AWAITS_FIRST_COPY(
      "The standby's node is still turning its previous copy into the standby copy.",
      "volume, node",
      "the first copy to node {node} is in progress; wait for it with '{remedy1}'",
      safe("skep wait volume {volume}", "wait for the standby copy")),
  SWITCHOVER_DURING_RESTORE(
      "A volume cannot switch over while it is being restored.",
      "volume",
      "volume {volume} is being restored"),
  SWITCHOVER_FORMS_MAJORITY(
      "A drain does not switch over, because the failure of the standby's node would then end a quorum. The member stays stopped until its node is active again.",
      "node, budget",
      "node {node} would have most members of {budget}"),
  VOLUME_ADDED_DURING_MOVE(
      "A service of the moving volume has started to use another pinned volume.",
      "volume",
      "a service now also uses volume {volume}; repeat the move to include it"),
  VOLUME_USED_BY_UNPINNED_TASK(
      "A task that is not pinned to the volume is using it, so the move cannot stop it.",
      "service, node",
      "node {node}: service {service} is using the volume, but is not pinned to it"),
  CAPTURE_PAUSE_TOO_LONG(
      "The changed files could not be captured within `max_pause`, so skep has thawed the writers. "
          + "Without reflinks, the pause grows with the size of those files.",
      "node, limit, files, size",
      "node {node}: capturing {files} changed files with {size} needs a longer pause than {limit}; "
          + "increase 'max_pause', reduce the node's load, keep the volumes on XFS with reflinks, or "
          + "use the database's own replication"),
  CAPTURE_PAUSE_FAILS_HEALTH_CHECK(
      "A longer pause could have made a container unhealthy, so skep has thawed the writers before "
          + "`max_pause`.",
      "node, container, files, size",
      "node {node}: capturing {files} changed files with {size} needs a longer pause than the health "
          + "check of container {container} allows; increase its 'retries' or 'timeout'"),
  CAPTURE_DISK_FULL(
      "The local capture of a volume does not fit on its node, so skep has deleted the capture.",
      "volume, node, shortage",
      "node {node} has no room for a local capture of volume {volume}: {shortage}; free space there"),
  CAPTURE_VOLUME_CHANGED(
      "The volume kept changing while its containers were frozen, so the capture was discarded.",
      "volume, node",
      "node {node}: volume {volume} changed while its containers were frozen; stop any process that "
          + "writes to it from the host, or through a bind mount of a parent directory"),
  CAPTURE_WRITER_STARTED(
      "A container with write access started too late to be frozen, so the capture was discarded.",
      "container, node",
      "node {node}: container {container} started during the capture, and may have changed it"),
  VOLUME_NOT_ON_NODE(
      "The volume to move or back up does not exist on its node.",
      "volume, node",
      "node {node}: volume {volume} does not exist"),
  VOLUME_NOT_BOUND_INSTANCE(
      "The volume on the node is a re-created or outdated one, so skep does not read it.",
      "volume, node",
      "node {node}: volume {volume} was re-created or is outdated; see 'skep volume ls'"),
  VOLUME_NOT_MOVABLE(
      "The volume refers to a server, a device, or a host directory.",
      "volume, node",
      "node {node}: volume {volume} keeps its data outside of the Docker Engine; copy the data "
          + "yourself, then remove the volume with 'skep volume rm'"),
  VOLUME_NOT_REPLACEABLE(
      "A restore cannot exchange the data of a volume that has a driver or driver options.",
      "volume",
      "volume {volume} has a driver or driver options, so it cannot be replaced; run '{remedy1}' "
          + "and copy the files",
      safe("skep volume restore --from {volume} NEW_NAME", "restore the data to a new volume")),
  VOLUME_EXISTS_ON_TARGET(
      "The target of the move has a volume with the same name that may not be deleted.",
      "volume, node",
      "node {node}: a volume named {volume} already exists"),
  VOLUME_USED_BY_CONTAINER(
      "A container that skep does not stop is using the volume.",
      "container, node",
      "node {node}: container {container} is using the volume; stop it first"),
  VOLUME_COPY_DELETED(
      "The copied or restored data has disappeared from the node.",
      "node",
      "node {node}: the new data was deleted, for example by a prune"),
  VOLUME_STEP_FAILED(
      "A step of the move or restore has failed on a node. `error` has the details.",
      "error",
      "{error}"),

  // ---- failovers

  VOLUME_FAILOVER_STARTED(
      "A failover has started. `time` is that of the standby copy.",
      "primary, node, time",
      "failing over from node {primary} to the standby copy of {time} on node {node}"),
  VOLUME_FAILED_OVER(
      "The standby copy has been promoted. It has every write that was acknowledged before `time`.",
      "primary, node, time",
      "failed over from node {primary} to the standby copy of {time} on node {node}; later writes are missing"),
  VOLUME_FAILED_BACK(
      "The primary has returned before any task had started on the promoted copy. No data was lost.",
      "primary, node",
      "bound to node {primary} again, which has returned with all writes before a task had started on node {node}"),
  VOLUME_FAILOVER_RETRYING(
      "A step of the failover keeps failing on the standby's node. The failover continues when the cause has ended.",
      "node",
      "the failover keeps failing on node {node}: {causes}; fix the cause, or run '{remedy1}' to continue without that node",
      destructive("skep node rm --force {node}", "give up the standby copy")),
  VOLUME_FAILOVER_REFUSED(
      "The primary is down, but skep does not promote the standby copy without a command. It does so once the cause has ended.",
      "",
      "the automatic failover was refused because {causes}"),
  VOLUME_FAILOVER_CANCELED(
      "A condition of the failover has ended before the binding changed. No data was lost.",
      "",
      "the failover was canceled because {causes}"),
  VOLUME_FAILOVER_FAILED(
      "The failover has failed or a user has canceled it. It does not start again automatically during this outage.",
      "",
      "the failover failed: {causes}"),
  VOLUME_PRIMARY_RETURNED(
      "The primary is available again.", "node", "node {node} has returned with all of the data"),
  VOLUME_WITHOUT_STANDBY_COPY(
      "No node has a complete round of a volume that must fail over.",
      "volume",
      "volume {volume} has no complete standby copy"),
  VOLUME_AWAITS_FORMER_PRIMARY(
      "The former primary has not turned its volume into a standby copy since a switchover.",
      "volume, node, time",
      "volume {volume} has no standby copy until node {node} is ready and has registered the data that it kept at the switchover at {time}[: {causes}]"),
  VOLUME_STANDBY_COPIES_DIFFER(
      "Two volumes that must fail over together have no round in common.",
      "volume, other",
      "the standby copies of volumes {volume} and {other} are not from the same round"),
  VOLUME_COMPANION_REPLACED(
      "A restore or a release has given a service's other volume data from another time than the standby copy.",
      "volume, other",
      "volume {volume} is used together with volume {other}, whose data has been replaced and no longer matches the standby copy"),
  VOLUME_COPY_CHANGED(
      "The standby copy exists, but a container has changed its files, or its disk has gone back in time.",
      "node, time",
      "the standby copy on node {node} has changed since {time}; another failover with --force uses its files as they are"),
  VOLUME_ROUND_MISSING(
      "The standby's node has neither the recorded round nor a newer one of all volumes.",
      "node, time",
      "node {node} no longer has the complete copy of {time}, or a newer one"),
  VOLUME_STANDBY_TOO_OLD(
      "The time from the standby copy until the primary could no longer write exceeds `max_age`.",
      "age, maxAge",
      "it could lose the writes of {age}, and max_age is {maxAge}"),
  VOLUME_WRITER_NOT_FENCED(
      "A task that is not a singleton may still be writing to the volume on the unreachable primary.",
      "service, node",
      "service {service} may still have a task on node {node} that is not a singleton"),
  VOLUME_BINDING_SUPERSEDED(
      "The cluster was restored or forced, and the volume has had another primary since.",
      "volume, node",
      "node {node} has a newer copy of volume {volume}"),
  VOLUME_BINDING_UNCONFIRMED(
      "The cluster was restored or forced, and a node has not reported its volumes since.",
      "node",
      "node {node} has not reconnected since the cluster was recovered, and may have a newer copy"),
  VOLUME_DIVERGED(
      "A former primary has returned, and its data has been renamed to `copy`. `time` is that of the promoted standby copy.",
      "copy, node, time",
      "the data of node {node}, with any writes after {time}, is kept as volume {copy}"),
  // ---- rounds of standby volumes

  STANDBY_SINGLE_NODE(
      "The cluster has no node other than the primary.",
      "",
      "a standby needs a second node; add one with 'skep node add'"),
  STANDBY_WITHOUT_NODE(
      "No node can receive the standby copy. The causes name up to three nodes.",
      "",
      "no node is suitable for the standby: {causes}"),
  STANDBY_NODE_UNSUITABLE(
      "The node cannot receive the standby copy, or could not run its services.",
      "node",
      "node {node} {causes}"),
  STANDBY_NAME_IN_USE(
      "The node has another volume with the name that the standby copy needs.",
      "volume, node",
      "has another volume named {volume} (check its files, and if you no longer need them, delete it with skep volume rm --force --node {node} {volume})"),
  STANDBY_NODE_HAS_RELEASED_COPY(
      "A copy that a release or restore has abandoned has the name that the standby copy needs.",
      "volume",
      "has a released copy of volume {volume}, which may have writes that no other copy has"),
  STANDBY_AWAITS_RENAME(
      "A diverged copy still has the name that the standby copy needs.",
      "volume",
      "keeps the diverged copy of {volume}, and can be the standby once it is ready and has renamed that copy; if 'docker ps -a --filter volume={volume}' on that node lists a standalone container, remove it"),
  STANDBY_NODE_FULL(
      "The node does not have enough free space for the standby copy.",
      "node, needed, available",
      "node {node} has room for {available}, but the standby needs {needed} (free space there, or add a node)"),
  STANDBY_NODE_DOWN(
      "The standby's node is down. Another node replaces it after 3 minutes, or after 15 minutes if it announced a shutdown.",
      "node",
      "the standby's node {node} is down; if it does not return, another suitable node replaces it"),
  STANDBY_PRIMARY_DOWN(
      "The bound node is down or has left the cluster. The standby keeps its latest round.",
      "node",
      "the primary node {node} is down or has left the cluster"),
  STANDBY_PRIMARY_WITHOUT_DATA(
      "The bound node has lost the volume, or has an outdated copy. The standby keeps its latest round.",
      "volume, node",
      "node {node} does not have the current data of volume {volume}, so the standby copy is not updated"),
  STANDBY_COPY_LOST(
      "The standby copy no longer holds the latest round. It is rebuilt from the primary.",
      "node",
      "the standby copy on node {node} was deleted or changed"),
  STANDBY_QUEUED(
      "The round waits until one of the primary's slots is free. A stack can use half of them.",
      "node, stacks",
      "the round waits for other rounds on node {node}[, which belong to {stacks}]"),
  STANDBY_STALLED(
      "A step of a round has timed out. The round is repeated.",
      "minutes, node",
      "no progress for {minutes} min; check the disk and the Docker Engine of node {node}"),

  // ---- addresses and ports

  NETWORK_MISSING(
      "The service uses a network that does not exist.",
      "network",
      "network {network} does not exist; create it or remove it from the service"),
  NETWORK_WITHOUT_SUBNET(
      "The service uses a network that is waiting for a subnet.",
      "network",
      "network {network} has no subnet: {causes}"),
  SUBNETS_EXHAUSTED(
      "The cluster's address pools have no free subnet.",
      "prefix, pools",
      "no free /{prefix} subnet in address pool {pools}; remove a network or specify a "
          + "subnet outside the pool"),
  VNIS_EXHAUSTED(
      "All VXLAN network identifiers are in use.",
      "first, last",
      "no free VNI in the range {first}-{last}; remove a network"),
  ADDRESSES_EXHAUSTED(
      "The network has no free IP address.",
      "network, used, capacity",
      "network {network} has no free IP addresses ({used} of {capacity} in use); remove or "
          + "scale down a service on this network, or use a network with a larger subnet"),
  INGRESS_ADDRESSES_EXHAUSTED(
      "The ingress network has no free IP address.",
      "network, used, capacity",
      "network {network} has no free IP addresses ({used} of {capacity} in use); remove or "
          + "scale down a service on this network, or "
          + Network.LARGER_INGRESS_HINT),
  LOAD_BALANCERS_PENDING(
      "Some nodes have no load balancer address in the network.",
      "nodes",
      "{causes}; nodes without a load balancer address: {nodes}"),
  ADDRESS_BLOCKS_EXHAUSTED(
      "An attachable network is too small to give each node addresses for standalone "
          + "containers.",
      "network, addresses, nodes",
      "network {network} cannot reserve {addresses} addresses for standalone containers on "
          + "every node; use a network with a larger subnet; affected nodes: {nodes}"),
  STATIC_ADDRESS_IN_USE(
      "The service's static virtual IP has not been released yet.",
      "address, network",
      "address {address} in network {network} is still used by a container, a node or a "
          + "service that is being removed; wait until it is released, or choose a different "
          + "address"),
  STATIC_ADDRESS_INVALID(
      "The service's static virtual IP is not an assignable address of the network.",
      "address, network",
      "network {network} cannot assign address {address}; choose a different address"),
  PORTS_EXHAUSTED(
      "All ports in the range for automatically published ports are in use.",
      "first, last",
      "no free port in the range {first}-{last}; specify the published port, or remove a "
          + "service that uses this range"),
  PORT_UNAVAILABLE(
      "Another process uses a published port of the service on every node. Without `inUse`, the cause is the limit on open files.",
      "port, inUse",
      "port {port} is unavailable on every node because {inUse|skepd has reached its limit on open files|another process is using it}"),
  PORT_UNAVAILABLE_ON_NODE(
      "Another process uses a published port of the service on at least one node. Without `inUse`, the cause is the limit on open files.",
      "port, node, inUse",
      "port {port} is unavailable on {node} because {inUse|skepd has reached its limit on open files|another process is using it}"),

  // ---- dependencies

  DEPENDENCIES_UNMET(
      "A `depends_on` condition is not met. The cause describes the first such dependency.",
      "others",
      "waiting for {causes}[; also waiting for {others} other " + "{others|service|services}]"),
  ONE_OFF_NOT_STARTED(
      "A one-off task starts only after its client has attached to it.",
      "service",
      "service {service} to be started by its client"),
  DEPENDENCY_MISSING(
      "A required dependency does not exist.",
      "service",
      "service {service}, which does not exist"),
  DEPENDENCY_ROLLED_BACK(
      "A dependency was rolled back from the spec that was applied together with this service.",
      "service",
      "service {service}, whose update was rolled back; apply a fixed or earlier version of that service, or run 'skep stack rollback'"),
  DEPENDENCY_STACK_MISSING(
      "A stack in `x-skep.depends_on` does not exist.",
      "stack",
      "stack {stack}, which does not exist"),
  DEPENDENCY_STACK_ROLLED_BACK(
      "A service of a stack in `x-skep.depends_on` was rolled back from the spec in its files.",
      "service, stack",
      "service {service}, whose update was rolled back; deploy a fixed version of stack {stack}, or apply its earlier files"),
  DEPENDENCY_SOURCE_BEHIND(
      "A stack in `x-skep.depends_on` belongs to another Git source, which has not applied the same commit.",
      "source, commit",
      "Git source {source} to apply commit {commit}"),
  DEPENDENCY_UPDATING(
      "A dependency has an update that can still fail.",
      "service",
      "service {service} to finish its update[; {causes}]"),
  DEPENDENCY_RETURNING(
      "A task has been moved or interrupted together with a dependency, which starts first.",
      "service, until",
      "waiting for service {service} to start again, at most until {until}"),
  DEPENDENCY_NOT_STARTED(
      "The tasks of a dependency have not started.",
      "service, met, required",
      "service {service} to start ({met}/{required} tasks started)[; {causes}]"),
  DEPENDENCY_NOT_HEALTHY(
      "The tasks of a dependency are not healthy.",
      "service, met, required",
      "service {service} to become healthy ({met}/{required} tasks healthy)[; {causes}]"),
  DEPENDENCY_NOT_COMPLETED(
      "The tasks of a dependency have not completed successfully.",
      "service, met, required",
      "service {service} to complete successfully ({met}/{required} tasks completed)[; {causes}]"),
  TASK_NOT_RESTARTED(
      "A task of a dependency has terminated, and its restart policy allows no further "
          + "attempt.",
      "task, state, error",
      "task {task} terminated in state {state}[ ({error})] and will not be restarted[; "
          + "{causes}]"),

  // ---- starting and restarting tasks

  TASKS_WAITING(
      "Tasks of the service are waiting. The cause is their most common reason.",
      "tasks",
      "{tasks} {tasks|task|tasks}: {causes}"),
  TASKS_PENDING(
      "Tasks of the service cannot be assigned to a node.",
      "tasks",
      "{tasks} {tasks|task is|tasks are} pending: {causes}"),
  HEALTH_CHECK_PENDING(
      "The container is running, but is slow to pass its first health check. `status` is "
          + "the node's report.",
      "status",
      "{status}"),
  PRE_STOP_PENDING(
      "The task is stopping, and gets its stop signal after its `pre_stop` hooks.",
      "seconds",
      "stopping; its pre_stop hooks can take up to {seconds} s"),
  PRE_STOP_FAILED(
      "The task was stopped although a `pre_stop` hook had failed. `status` is the node's report.",
      "status",
      "{status}"),
  TASK_NOT_READY(
      "The container is running, but does not pass its readiness check. `status` is the node's report.",
      "status",
      "{status}"),
  START_DELAYED(
      "The task's node has waited for more than two seconds for something that the container "
          + "needs, such as a network, a secret, a lease, or the fencing watchdog, or for more "
          + "than five seconds for the container operations or image pulls of other tasks. "
          + "A `post_start` hook also delays the start, and so does a container outside of skep that "
          + "writes to one of the task's volumes. `status` is the node's report.",
      "status",
      "{status}"),
  DISK_FULL(
      "The node has evicted a task of the service whose volume filled the disk. The replacement "
          + "starts when you have freed space. `status` is the node's report.",
      "status",
      "{status}; free space or enlarge the disk, as the runbook docs/runbooks/disk-full.md describes"),
  RESTART_BACKOFF(
      Category.BACKOFF,
      "The restart is delayed because the slot's tasks keep failing.",
      "until, failures, error",
      "back-off until {until} after {failures} consecutive failures[: {error}]"),
  CONFIGURATION_REJECTED(
      Category.BACKOFF,
      "The restart is delayed because the Docker Engine rejected the service's " + "configuration.",
      "until, error",
      "back-off until {until} because the engine rejected the service's configuration: "
          + "{error}"),
  PREDECESSOR_STOPPING(
      "The previous task still holds resources or host ports on the best node, or has not reported yet whether its image has volumes, and the wait ends after a minute. Or it takes more than a minute to stop.",
      "node",
      "waiting for the previous task to stop on node {node}"),
  QUOTA_IN_USE(
      "Tasks that have not stopped yet fill the quota of the task's deployer.",
      "",
      "waiting for earlier tasks to stop, because they still count toward the quota"),
  SINGLETON_RUNNING(
      "Another task of the singleton service is still meant to run.",
      "",
      "singleton: waiting for another task of this service to be stopped"),
  SINGLETON_LEASE_HELD(
      "The previous task of the singleton service might still be running.",
      "node, until",
      "singleton: the previous task may still be running on node {node}; waiting until it "
          + "is reported stopped or its lease expires at {until}"),
  SINGLETON_NODE_REMOVED(
      "The previous task of the singleton service might still be running on a node that has"
          + " left the cluster.",
      "until",
      "singleton: the previous task may still be running on a node that left the cluster; "
          + "waiting until it is reported stopped or its lease expires at {until}"),
  CONSTRAINTS_NO_LONGER_MET(
      "The task is being evicted because its node no longer satisfies its constraints or "
          + "reservations.",
      "",
      "assigned node no longer meets constraints"),
  ASSIGNED_NODE_DRAINED(
      "The task is being evicted because its node is drained.", "", "assigned node is drained"),
  ASSIGNED_NODE_SHUTTING_DOWN(
      "The task is being evicted because its host is shutting down.",
      "",
      "assigned node is shutting down"),
  START_DEADLINE_EXCEEDED(
      "The task is being evicted because it stayed in one state for too long while " + "starting.",
      "state, duration, node",
      "start deadline exceeded: {state} for {duration} on node {node}"),
  EVICTION_DEFERRED(
      "The task performs one-time work and has to leave its node. It can finish until the drain timeout expires.",
      "cause, until",
      "{cause}; the task can finish until {until}, and is then stopped"),
  EVICTION_BLOCKED(
      "The task violates a placement rule. It keeps running, because no node can take its replacement or its node is paused.",
      "task, node, service",
      "task {task} cannot move, although its node {node} {causes}; change the rule or provide a suitable node, see '{remedy1}'",
      safe("skep describe service {service}", "show why each node is rejected")),
  EVICTION_BLOCKED_BY_VOLUME(
      "The task violates a placement rule. It keeps running, because its volume is on the node.",
      "task, node, volume",
      "task {task} stays with volume {volume}, although its node {node} {causes}; change the rule, or run '{remedy1}'",
      safe("skep volume move {volume} NODE", "move the volume to a suitable node")),
  PLACEMENT_RULE_VIOLATED(
      "The task is replaced on another node to satisfy a placement rule of this or another service.",
      "",
      "a placement rule requires another node[: the assigned node {causes}]"),
  SCHEDULING_PENDING(
      "Other tasks are about to be assigned, and their nodes determine whether the placement rules can be met.",
      "",
      "waiting for other tasks to be scheduled first"),
  LAST_REPLICA(
      "The task's host is shutting down, and no other replica is running yet. The task stops after at most 30 seconds.",
      "",
      "the host is shutting down; the task serves until another replica is running"),
  JOB_WAITING("The job cannot start until its cause has ended.", "", "job: {causes}"),
  JOB_FAILED(
      "Tasks of the job have failed, and the restart policy allows no further attempt.",
      "slots",
      "job: {slots} failed; the restart policy allows no further attempts"),
  JOB_TASKS_STOPPING(
      "The job cannot start tasks until earlier ones have stopped.",
      "slots",
      "job: waiting for the tasks of {slots} to stop"),

  // ---- updates that are waiting

  UPDATE_WAITING("The service's update is waiting for its cause to end.", "", "update: {causes}"),
  IMAGE_PULLING(
      "Nodes are pulling the new image before the first task is replaced.",
      "image, nodes",
      "pulling image {image} on {nodes}"),
  BATCH_STARTING(
      "The update continues when the current batch of tasks has started. `delay` is the update delay in ISO 8601 format.",
      "outdated, total, slots, delay",
      "{outdated} of {total} slots still run an earlier revision; waiting for {slots} to "
          + "start[ and for the update delay to elapse{delay||}]"),
  CANARY_STARTING(
      "The update starts its canary tasks. The replicas keep their earlier spec.",
      "running, total",
      "waiting for the canary to start ({running} of {total} tasks running)"),
  CANARY_SERVING(
      "The canary receives a share of the requests, and is promoted automatically.",
      "service, percent, until",
      "the canary receives {percent}% of the requests until {until}",
      safe("skep service promote {service}", "Continue the update now"),
      safe("skep service rollback {service}", "Abort the update")),
  CANARY_AWAITS_PROMOTION(
      "The canary receives a share of the requests until a user promotes it.",
      "service, percent",
      "the canary receives {percent}% of the requests; continue with 'skep service promote "
          + "{service}'",
      safe("skep service promote {service}", "Continue the update"),
      safe("skep service rollback {service}", "Abort the update")),
  CANARY_AWAITS_REQUESTS(
      "A suspended host keeps requests from the canary. Its duration starts again when the host is resumed.",
      "service, host",
      "the canary has too few requests while host {host} is suspended; run 'skep route resume {host}' or 'skep service promote {service}'",
      safe("skep route resume {host}", "Let the canary receive requests"),
      safe("skep service promote {service}", "Continue the update without them")),
  ERROR_RATE_PENDING(
      "The update continues when the proxies have reported their counts.",
      "",
      "comparing the error rates of the new and old tasks"),
  REPLACEMENTS_UNSCHEDULABLE(
      "No node can run the replacements of the remaining tasks, so they keep running.",
      "outdated, total",
      "{outdated} of {total} slots keep running an earlier revision: {causes}"),
  REPLACEMENTS_ABANDONED(
      "A new task has failed and is not retried, so the previous task keeps running.",
      "slots",
      "an earlier revision is still running in {slots} because the new task failed and the "
          + "restart policy allows no further attempts"),

  // ---- disruption budgets

  BUDGET_EXHAUSTED(
      "Stopping the tasks would leave more members unavailable than their disruption budget allows. `node` is a drained or paused node that a member needs.",
      "budget, max, members, stopping, service, node",
      "the disruption budget of {budget} allows {max} unavailable {max|member|members}[, but {stopping} would stop together][; waiting for {members}]",
      safe("skep node update --availability active {node}", "Let the member on that node return"),
      safe("skep describe service {service}", "See why the member is unavailable")),
  GROUP_UPDATE_FAILED(
      "The update of another service in the same disruption group is paused or was rolled back, so this update stops no available member.",
      "service, failed",
      "the update of service {failed} in the same disruption group has failed or was rolled back",
      safe("skep describe service {failed}", "See why that update failed"),
      safe("skep service rollback {service}", "Abort the waiting update")),
  UPDATE_AWAITS_BUDGET(
      "The update keeps the old tasks running until the disruption budget allows the next stop.",
      "service",
      "{causes}",
      destructive(
          "skep service update --ignore-budget {service}",
          "Continue the update, even if the application loses its quorum")),
  MOVE_AWAITS_BUDGET(
      "The move or switchover keeps the volume's tasks running until the disruption budget allows them to stop.",
      "volume, node",
      "{causes}",
      destructive(
          "skep volume move --ignore-budget {volume} {node}",
          "Stop the tasks, even if the application loses its quorum")),
  EVICTION_AWAITS_BUDGET(
      "The task has to leave its node, and keeps running until the disruption budget allows it to stop. `node` is set for a drain, and otherwise `service`.",
      "node, service",
      "the task has to leave its node, but {causes}",
      destructive(
          "skep node drain --ignore-budget {node}",
          "Stop the task, even if the application loses its quorum"),
      destructive(
          "skep service update --force --ignore-budget {service}",
          "Replace the tasks, even if the application loses its quorum")),

  // ---- standby conditions

  STANDBY_NOT_CURRENT(
      "The volume's standby copy is stale or unavailable. `skep status` shows the cause.",
      "",
      "waiting for a current standby copy"),
  STANDBY_IMAGE_MISSING(
      "The standby's node lacks a service's image, so the service could not start there. The node repeats the pull.",
      "node, service, error",
      "node {node} cannot get the image of service {service}: {error}"),

  // ---- problems of a node with a floating address
  ADDRESS_INTERFACE_MISSING(
      "The node does not have the interface that a floating address names.",
      "interface",
      "interface {interface} does not exist, or does not lead to other machines"),
  ADDRESS_NOT_ON_NETWORK(
      "A floating address is in no subnet of the node, so its neighbors would not send to it.",
      "address",
      "{address} is not on a network of the node"),
  ADDRESS_LINK_DOWN(
      "The interface for a floating address is down or has no carrier.",
      "interface",
      "the link of interface {interface} is down"),
  ADDRESS_CONFIGURED_ON_HOST(
      "The host has a floating address in its own configuration, which skep never changes.",
      "address, interface",
      "{address} is already configured on the host[ (interface {interface})]; remove it there, or choose another address"),
  ADDRESS_IN_USE(
      "A machine that is not a candidate answers for a floating address. skep never takes it from that machine.",
      "address, hardwareAddress",
      "another machine[ ({hardwareAddress})] uses {address}; remove it there, or choose another address. If it is a removed node, run 'skepd --cleanup' there"),
  ADDRESS_PROBING(
      "The node has not finished checking that a floating address is unused.",
      "",
      "checking that no other machine uses the address"),
  KEEPALIVED_MISSING(
      "The node needs keepalived to hold a floating address.",
      "",
      "keepalived is not installed; install the keepalived package on the node"),
  KEEPALIVED_FAILED(
      "The node cannot take part in the election of a floating address's holder.",
      "error",
      "keepalived has failed[: {error}]"),
  ADDRESS_PROXY_UNAVAILABLE(
      "The node's proxy does not serve routes, so a floating address prefers other nodes.",
      "",
      "the proxy is not serving"),
  ADDRESS_ENGINE_UNAVAILABLE(
      "The node's engine does not respond, so a floating address prefers other nodes.",
      "",
      "the Docker Engine is unavailable"),
  ADDRESS_NETWORK_FAILED(
      "The node cannot inspect or configure its networking, so a floating address prefers other nodes.",
      "error",
      "the node's networking has failed[: {error}]"),
  MOVE_HOOK_UNAVAILABLE(
      "The node lacks the image or the secrets of a floating address's `onMove` hook.",
      "error",
      "the onMove hook cannot run[: {error}]"),
  MOVE_HOOK_FAILED(
      "The `onMove` hook of a floating address has failed or timed out. The holder retries it.",
      "error",
      "the onMove hook has failed[: {error}]"),

  // ---- update states, in Swarm's wording

  UPDATE_IN_PROGRESS("The update is running.", "", "update in progress[: {causes}]"),
  UPDATE_COMPLETED("The update has completed.", "", "update completed[; {causes}]"),
  UPDATE_PAUSED(
      "The update has exceeded its failure limit and is paused.",
      "",
      "update paused due to {causes}"),
  UPDATE_ROLLED_BACK(
      "The update has exceeded its failure limit and is being rolled back.",
      "",
      "update rolled back due to {causes}"),
  ROLLBACK_REQUESTED("A user has requested a rollback.", "", "manually requested rollback"),
  ROLLBACK_PAUSED(
      "The rollback has exceeded its failure limit and is paused.",
      "",
      "rollback paused due to {causes}"),
  ROLLBACK_COMPLETED("The rollback has completed.", "", "rollback completed"),

  // ---- update failures

  ROLLBACK_ABANDONS_VOLUME(
      "The update has failed, and is paused because its rollback would take a bound volume from the service.",
      "",
      "{causes}; not rolled back, because the previous spec would start tasks without the data of a bound volume"),
  ROLLBACK_ENDANGERS_DATA(
      "The update has failed, and is paused because the new image may have converted the service's data.",
      "service",
      "{causes}; not rolled back, because the new image may have changed the service's data; if the previous image can still read it, run '{remedy1}'",
      destructive("skep service rollback {service}", "Run the previous image on the current data")),
  PROBATION_FAILED(
      "The tasks of a release have kept failing in the minutes after its update, unlike those of the previous release.",
      "",
      "lasting failures during probation[ (the latest: {causes})]"),
  ROLLBACK_REJECTED(
      "The update has failed, and is paused because the previous spec conflicts with another object or exceeds the limits of a deployer.",
      "problem",
      "{causes}; not rolled back to the previous spec, because {problem}"),
  TASK_FAILED(
      "A new task has terminated within the monitoring period. `task` is its ID.",
      "task, error",
      "failure or early termination of task {task}[: {error}]"),
  PORT_AWAITED(
      "A new task has not opened a routed port. An old task that still runs keeps serving. At the deadline, an update or a rollback fails, and a drain continues.",
      "port, until, listening",
      "the new task does not listen on port {port} yet[, only on {listening}]; waiting until {until}"),
  PORT_NOT_OPENED(
      "A new task has not opened a routed port within three minutes. Check the route's port. If the start takes longer, define a health check that passes only when the port is open, with a `start_period`.",
      "task, port, listening",
      "task {task} not listening on the routed port {port} after 3 minutes[, only on {listening}]; a slower start needs a health check with a start_period"),
  READINESS_TIMED_OUT(
      "A new task has been unready for the start period of its readiness check. `task` is its ID.",
      "task, status",
      "task {task}, which is {status}"),
  UPDATED_TASKS_NOT_READY(
      "The update continues when its new tasks pass their readiness check.",
      "slots",
      "waiting for {slots} to become ready"),
  IMAGE_PULL_FAILED(
      "A node could not pull the new image.",
      "node, error",
      "failure to pull the image on node {node}: {error}"),
  ERROR_RATE_EXCEEDED(
      "The new tasks fail clearly more requests than the old tasks, and than `max_error_rate`.",
      "newErrors, newRequests, oldErrors, oldRequests",
      "a high error rate: "
          + "new tasks failed {newErrors} of {newRequests} requests, old tasks {oldErrors} of "
          + "{oldRequests}"),
  ERROR_RATE_ACCEPTED(
      "The new tasks have answered enough requests to rule out a clearly higher error rate.",
      "newErrors, newRequests, oldErrors, oldRequests",
      "new tasks failed {newErrors} of {newRequests} requests, old tasks {oldErrors} of "
          + "{oldRequests}"),
  ERROR_RATE_UNKNOWN(
      "There were too few requests for a result, or a proxy did not report. The update continues with a warning.",
      "newErrors, newRequests, oldErrors, oldRequests",
      "not enough data to compare error rates: "
          + "new tasks failed {newErrors} of {newRequests} requests, old tasks {oldErrors} of "
          + "{oldRequests}"),
  ERROR_RATE_IMPROVED(
      "The old tasks fail and the new ones do not, so the update skips its canary and delays.",
      "newErrors, newRequests, oldErrors, oldRequests",
      "only the old tasks fail: "
          + "new tasks failed {newErrors} of {newRequests} requests, old tasks {oldErrors} of "
          + "{oldRequests}"),
  ERROR_RATE_ELEVATED(
      "The new tasks have more errors than the old tasks, but the result is not clear.",
      "newErrors, newRequests, oldErrors, oldRequests",
      "new tasks failed {newErrors} of {newRequests} requests, old tasks {oldErrors} of "
          + "{oldRequests}"),
  ERROR_RATE_CHECK_EXTENDED(
      "The update waits for more requests, because its error rate is elevated.",
      "service, until",
      "waiting for more requests until {until}, because {causes}",
      safe("skep service rollback {service}", "Abort the update"),
      safe("skep service promote {service}", "Accept the errors and continue the update")),
  ERROR_RATE_UNDECIDED(
      "The error rate was still elevated after the extension, so a user must decide.",
      "service",
      "an undecided error rate: {causes}; abort with 'skep service rollback {service}', or "
          + "continue with 'skep service promote {service}'",
      safe("skep service rollback {service}", "Abort the update"),
      safe("skep service promote {service}", "Accept the errors and continue the update")),
  ERROR_RATE_OVERRIDDEN(
      "A user has promoted an update whose error rate was elevated.",
      "",
      "promoted manually although {causes}"),
  REQUESTS_FAILING(
      "Most recent requests for a route got status 5xx.",
      "route, errors, requests",
      "route {route} is failing: {errors} of {requests} requests got status 5xx"),
  VERIFYING_REQUESTS(
      "A route had errors or unanswered requests before or just after a change. The next requests decide the outcome.",
      "route",
      "route {route} had errors or unanswered requests; verifying that its requests succeed now"),
  FAILURE_TOLERATED(
      "The update policy allows the update to continue after a failure.",
      "",
      "continuing despite {causes}"),
  PLACEMENT_UNSATISFIABLE(
      "No node can ever satisfy the new spec.",
      "",
      "unsatisfiable placement requirements[: {causes}]");

  /** A class of codes that health conditions and clients treat alike. */
  public enum Category {
    /** A task waits for a volume, and the wait ends without an operator. */
    VOLUME_BUSY,
    /** A task waits for a volume, and might need an operator. */
    VOLUME_UNAVAILABLE,
    /** A restart is delayed until the time in the argument {@code until}. */
    BACKOFF,
    /** Any other code. */
    OTHER
  }

  private static final Map<String, ReasonCode> BY_NAME = new HashMap<>();

  static {
    for (ReasonCode code : values()) {
      BY_NAME.put(code.wireName, code);
    }
  }

  private final String wireName;
  private final Category category;
  private final String meaning;
  private final String parameters;
  private final String template;

  @SuppressWarnings("ImmutableEnumChecker") // The list is unmodifiable.
  private final List<Remedy> remedies;

  ReasonCode(String meaning, String parameters, String template, Remedy... remedies) {
    this(Category.OTHER, meaning, parameters, template, remedies);
  }

  ReasonCode(
      Category category, String meaning, String parameters, String template, Remedy... remedies) {
    this.wireName = Strings.camelCase(name());
    this.category = category;
    this.meaning = meaning;
    this.parameters = parameters;
    this.template = template;
    this.remedies = List.of(remedies);
  }

  /** Returns the code with the given {@link #wireName}, or empty if this release has none. */
  public static Optional<ReasonCode> named(String wireName) {
    return Optional.ofNullable(BY_NAME.get(wireName));
  }

  /** Returns the category of the code with the given name. An unknown code has {@code OTHER}. */
  public static Category categoryOf(String wireName) {
    return named(wireName).map(code -> code.category).orElse(Category.OTHER);
  }

  /**
   * Creates a reason with this code. Use {@link Reason#causedBy} to add causes.
   *
   * @param values the values of the parameters in their declared order, which are converted with
   *     {@code toString}; an empty string omits an argument. They must not contain secrets.
   * @throws IllegalArgumentException if there is not exactly one value for each parameter
   */
  public Reason of(Object... values) {
    List<String> names = parameters();
    if (values.length != names.size()) {
      throw new IllegalArgumentException(
          "reason %s has the parameters %s, but got %s values"
              .formatted(wireName, names, values.length));
    }
    Map<String, String> arguments = new HashMap<>();
    for (int i = 0; i < values.length; i++) {
      arguments.put(names.get(i), values[i].toString());
    }
    return new Reason(wireName, arguments, List.of());
  }

  /** Returns the name that is stored and that the API shows, such as {@code VolumeNodeDown}. */
  public String wireName() {
    return wireName;
  }

  /** Returns the description of the code in the reference page, as Markdown. */
  String meaning() {
    return meaning;
  }

  List<String> parameters() {
    return parameters.isEmpty() ? List.of() : List.of(parameters.replace(" ", "").split(","));
  }

  String template() {
    return template;
  }

  /** Returns the templates of the remedies. */
  List<Remedy> remedies() {
    return remedies;
  }
}
