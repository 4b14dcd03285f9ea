package dev.skep.api.state;

import dev.skep.api.model.Cluster;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.Node;
import dev.skep.api.model.Payload;
import dev.skep.api.model.RemovedStack;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.value.Kind;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Referential integrity and immutability checks for resources that are created or updated. Version
 * preconditions alone cannot enforce these rules.
 */
final class PutRules {
  private PutRules() {}

  static @Nullable String check(StateDraft state, Resource resource, Optional<Resource> existing) {
    return switch (resource) {
      case Task task -> checkTask(state, task, existing.isPresent());
      case Node node when existing.isEmpty() ->
          FeatureLevel.checkNode(node.description(), state.featureLevel()).orElse(null);
      case Service service -> checkService(state, service);
      case Cluster cluster
          when isLocked(cluster) && state.all(Kind.INGRESS).anyMatch(PutRules::persistsKeys) ->
          Ingress.AUTOLOCK_CONFLICT;
      case Cluster cluster -> checkContents(state, cluster);
      case Ingress ingress
          when persistsKeys(ingress) && state.all(Kind.CLUSTER).anyMatch(PutRules::isLocked) ->
          Ingress.AUTOLOCK_CONFLICT;
      case ServiceRevision revision when existing.isPresent() ->
          "service revision " + revision.id() + " already exists and is immutable";
      case ServiceRevision revision -> checkFileReferences(state, revision.spec());
      case RemovedStack stack -> checkContents(state, stack);
      case Payload payload -> checkContents(state, payload);
      case Volume volume -> new VolumeRules(state).checkPut(volume, existing);
      default -> null;
    };
  }

  private static boolean isLocked(Resource resource) {
    return resource instanceof Cluster cluster && cluster.unlockKey() != null;
  }

  private static boolean persistsKeys(Resource resource) {
    return resource instanceof Ingress ingress && ingress.spec().persistConfig();
  }

  private static @Nullable String checkTask(StateDraft state, Task task, boolean exists) {
    if (exists) {
      return "task " + task.id() + " already exists; a task can be created only once";
    }
    Optional<Service> service = state.findService(task.service());
    if (service.isEmpty() || service.get().isRemoving()) {
      return "service " + task.service() + " of task " + task.id() + " no longer exists";
    }
    return state.find(Kind.SERVICE_REVISION, task.revision()).isEmpty()
        ? "service revision " + task.revision() + " does not exist"
        : null;
  }

  /**
   * Checks that resolved secret and config references point to existing versions. Unresolved
   * references are handled by admission.
   */
  private static @Nullable String checkFileReferences(StateDraft state, ServiceSpec spec) {
    for (FileReference reference : spec.secrets()) {
      if (isDangling(state, Kind.SECRET, reference)) {
        return "secret not found: " + reference.name();
      }
    }
    for (FileReference reference : spec.configs()) {
      if (isDangling(state, Kind.CONFIG, reference)) {
        return "config not found: " + reference.name();
      }
    }
    return null;
  }

  private static boolean isDangling(StateDraft state, Kind kind, FileReference reference) {
    if (reference.object() == null) {
      return false;
    }
    return state
        .find(kind, reference.object())
        .flatMap(found -> ((Payload) found).version(reference.digest()))
        .isEmpty();
  }

  private static @Nullable String checkService(StateDraft state, Service service) {
    return state.find(Kind.SERVICE_REVISION, service.revision()).isEmpty()
        ? "service " + service.meta().name() + " refers to a revision that does not exist"
        : checkContents(state, service);
  }

  private static @Nullable String checkContents(StateDraft state, Resource holder) {
    return holder.contents().stream().allMatch(v -> state.find(Kind.BLOB, v.blob()).isPresent())
        ? null
        : "%s %s refers to content that was never staged or has been garbage-collected"
            .formatted(holder.kind().displayName(), holder.meta().name());
  }
}
