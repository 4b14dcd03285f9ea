package dev.skep.controllers.slots;

import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.SlotKey;
import org.jspecify.annotations.Nullable;

/**
 * Derives the IDs of new tasks. A recovery can lose commits whose tasks still exist on the nodes,
 * so it changes all later IDs. Otherwise, a node would report the exit of a lost task as the exit
 * of a new one.
 *
 * @param recovery the cluster's {@linkplain Cluster#recovery recovery ID}, or null if it has none
 */
public record TaskIds(@Nullable Id recovery) {
  /** The IDs of a cluster that has never been recovered. */
  public static final TaskIds INITIAL = new TaskIds(null);

  /** Returns the IDs for the given state. */
  public static TaskIds of(ClusterState state) {
    return state.cluster().map(cluster -> new TaskIds(cluster.recovery())).orElse(INITIAL);
  }

  /** Depends on the observed state revision, so that a repeated plan creates only one task. */
  Id forFreeSlot(Id service, SlotKey key, long revision) {
    return key.node() == null
        ? Id.derive(service, scoped("task"), key.number(), revision)
        : Id.derive(service, scoped("task on " + key.node()), revision);
  }

  /** Returns the ID of the task that follows the newest task of a slot. */
  Id after(Task newest) {
    return Id.derive(newest.id(), scoped("replacement"));
  }

  private String scoped(String purpose) {
    return recovery == null ? purpose : purpose + " after " + recovery;
  }
}
