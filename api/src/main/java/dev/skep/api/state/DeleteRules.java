package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.model.Blob;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Config;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.Resource;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Secret;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.Task;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a resource is no longer referenced before it is deleted, which prevents dangling
 * references.
 *
 * <p>References to blobs, secrets, configs, and networks are not indexed, so these checks scan all
 * possible referrers. Such deletions are rare, and an index would slow down every commit.
 *
 * @param draft the state from which the resource is being deleted
 */
record DeleteRules(StateDraft draft) {

  /** Returns the reason why the resource cannot be deleted, or null if it can. */
  @Nullable String checkDeletion(Resource resource) {
    Id id = resource.id();
    return switch (resource) {
      case Service service when draft.tasksOfService(id).findAny().isPresent() ->
          "service " + service.meta().name() + " still has tasks";
      case Node node when hasUnfinishedTasks(id) ->
          "node " + node.meta().name() + " still has tasks";
      case ServiceRevision revision when isReferenced(revision) ->
          "service revision " + id + " is still in use";
      case Blob _ when isBlobReferenced(id) -> "blob " + id + " is still in use";
      case Secret _, Config _, Network _ -> references().checkDeletion(resource).orElse(null);
      default -> null;
    };
  }

  private boolean hasUnfinishedTasks(Id node) {
    return draft.tasksOnNode(node).anyMatch(task -> !task.hasCompleted() && !mayOutliveNode(task));
  }

  /**
   * Returns whether the task is a singleton that may keep running on a removed node until its lease
   * expires.
   */
  boolean mayOutliveNode(Task task) {
    boolean terminated = task.state().isTerminal() && task.state() != TaskState.ORPHANED;
    return !terminated && draft.specOf(task.revision()).task().isolation().lease() != null;
  }

  private boolean isReferenced(ServiceRevision revision) {
    boolean byService =
        draft
            .findService(revision.service())
            .filter(s ->
                s.revision().equals(revision.id()) || revision.id().equals(s.previousRevision()))
            .isPresent();
    return byService
        || draft
            .tasksOfService(revision.service())
            .anyMatch(task -> task.revision().equals(revision.id()));
  }

  private boolean isBlobReferenced(Id blob) {
    return Resource.KINDS_WITH_CONTENTS.stream()
        .flatMap(draft::all)
        .flatMap(holder -> holder.contents().stream())
        .anyMatch(version -> version.blob().equals(blob));
  }

  private ResourceReferences references() {
    return new ResourceReferences(
        () -> draft.all(Kind.SERVICE_REVISION).map(ServiceRevision.class::cast),
        draft::findService,
        draft::tasksOfService,
        () -> draft.all(Kind.BACKUP).map(ScheduledBackup.class::cast),
        () -> draft.all(Kind.FLOATINGADDRESS).map(FloatingAddress.class::cast),
        () ->
            draft
                .all(Kind.INGRESS)
                .map(ingress -> ((Ingress) ingress).spec())
                .findAny()
                .orElse(Ingress.Spec.DEFAULTS),
        () ->
            draft
                .all(Kind.CLUSTER)
                .map(cluster -> ((Cluster) cluster).spec())
                .findAny()
                .orElseGet(Cluster.Spec::defaults));
  }
}
