package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Blob;
import dev.skep.api.model.Config;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.RemovedStack;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Secret;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks that the cluster state contains no dangling references. */
final class ReferenceInvariant implements Invariant {
  private static final int FULL_CHECK_INTERVAL = 200;

  private int commits;

  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      switch (change) {
        case Change.Created(Resource after) -> check(commit.after(), after);
        case Change.Updated(Resource before, Resource after) -> {
          check(commit.after(), after);
          if (after instanceof Config || after instanceof Secret) {
            // The update may have removed a version that a service still uses.
            commit.after().services().forEach(service -> check(commit.after(), service));
          }
        }
        case Change.Deleted(Resource deleted) -> checkDeletion(commit.after(), deleted);
        default -> {}
      }
    }
    if (++commits % FULL_CHECK_INTERVAL == 0) {
      checkState(commit.after());
    }
  }

  @Override
  public void checkState(ClusterState state) {
    Arrays.stream(Kind.values())
        .flatMap(state::resources)
        .forEach(resource -> check(state, resource));
  }

  private static void check(ClusterState state, Resource resource) {
    // Skip resources that were created and deleted in the same commit.
    if (state.resource(resource.kind(), resource.id()).isEmpty()) {
      return;
    }
    boolean valid =
        switch (resource) {
          case Task task ->
              state.service(task.service()).isPresent()
                  && state.serviceRevision(task.revision()).isPresent()
                  && (task.node() == null
                      || state.node(task.node()).isPresent()
                      || mayHoldLease(state, task));
          case Service service ->
              state.serviceRevision(service.revision()).isPresent()
                  && (service.previousRevision() == null
                      || state.serviceRevision(service.previousRevision()).isPresent())
                  && (service.isRemoving()
                      || (networksExist(state, service) && secretsAndConfigsExist(state, service)));
          case Config config -> blobsExist(state, config);
          case Secret secret -> blobsExist(state, secret);
          case RemovedStack copy -> blobsExist(state, copy);
          case Stack stack ->
              revisions(stack).allMatch(id -> state.serviceRevision(id).isPresent());
          default -> true;
        };
    if (!valid) {
      throw new InvariantViolation("there are no dangling references", resource.toString());
    }
  }

  private static Stream<Id> revisions(Stack stack) {
    return stack.revisions().stream().flatMap(applied -> applied.services().values().stream());
  }

  private static boolean blobsExist(ClusterState state, Resource holder) {
    return versions(holder).stream()
        .allMatch(version -> state.resource(Kind.BLOB, version.blob()).isPresent());
  }

  /**
   * Returns whether the secrets and configs of the service's current revision exist. Earlier
   * revisions may outlive the objects that they reference.
   */
  private static boolean secretsAndConfigsExist(ClusterState state, Service service) {
    ContainerSpec container = spec(state, service).container();
    return container.configs().stream().allMatch(file -> configExists(state, file))
        && state.spec(service.id()).orElseThrow().secrets().stream()
            .allMatch(file -> secretExists(state, file));
  }

  private static TaskSpec spec(ClusterState state, Service service) {
    return state.serviceRevision(service.revision()).orElseThrow().spec().task();
  }

  private static boolean configExists(ClusterState state, FileReference file) {
    return Optional.ofNullable(file.object())
        .flatMap(state::config)
        .flatMap(config -> config.version(file.digest()))
        .isPresent();
  }

  private static boolean secretExists(ClusterState state, FileReference file) {
    return Optional.ofNullable(file.object())
        .flatMap(state::secret)
        .flatMap(secret -> secret.version(file.digest()))
        .isPresent();
  }

  private static boolean networksExist(ClusterState state, Service service) {
    return spec(state, service).networks().stream()
        .allMatch(attached -> state.idByName(Kind.NETWORK, attached.network()).isPresent());
  }

  private static void checkDeletion(ClusterState state, Resource deleted) {
    Optional<? extends Resource> holder =
        switch (deleted) {
          case Node node ->
              state.tasksOnNode(node.id()).filter(task -> !mayHoldLease(state, task)).findFirst();
          case Service service -> state.tasksOfService(service.id()).findFirst();
          case ServiceRevision revision -> findReferrer(state, revision);
          case Network network ->
              findActiveService(state, service -> isAttachedTo(state, service, network))
                  .<Resource>map(service -> service)
                  .or(() -> findTaskOnNetwork(state, network));
          case Config config ->
              findActiveService(state, service -> !secretsAndConfigsExist(state, service));
          case Secret secret ->
              findActiveService(state, service -> !secretsAndConfigsExist(state, service));
          case Blob blob -> findBlobOwner(state, blob);
          default -> Optional.empty();
        };
    holder.ifPresent(referrer -> {
      throw new InvariantViolation(
          "there are no dangling references", referrer + " refers to " + deleted);
    });
  }

  /** Returns a task, service or stack that references the revision, if there is one. */
  private static Optional<? extends Resource> findReferrer(
      ClusterState state, ServiceRevision revision) {
    return Stream.<Stream<? extends Resource>>of(
            state.tasksOfService(revision.service()),
            state.service(revision.service()).stream(),
            state.resources(Kind.STACK))
        .flatMap(holders -> holders)
        .filter(holder -> referencedBy(holder).anyMatch(revision.id()::equals))
        .findFirst();
  }

  /** Returns the IDs of the revisions that a resource references. */
  private static Stream<Id> referencedBy(Resource holder) {
    return switch (holder) {
      case Task task -> Stream.of(task.revision());
      case Service service ->
          Stream.concat(
              Stream.of(service.revision()), Stream.ofNullable(service.previousRevision()));
      case Stack stack -> revisions(stack);
      default -> Stream.empty();
    };
  }

  /** Returns the IDs of all referenced revisions. */
  static Set<Id> referencedRevisions(ClusterState state) {
    return Stream.of(Kind.TASK, Kind.SERVICE, Kind.STACK)
        .flatMap(state::resources)
        .flatMap(ReferenceInvariant::referencedBy)
        .collect(Collectors.toSet());
  }

  private static Optional<Service> findActiveService(
      ClusterState state, Predicate<Service> condition) {
    return state.services().filter(service -> !service.isRemoving()).filter(condition).findFirst();
  }

  private static Optional<Resource> findBlobOwner(ClusterState state, Blob blob) {
    return Stream.of(Kind.CONFIG, Kind.SECRET, Kind.REMOVED_STACK)
        .flatMap(state::resources)
        .filter(holder ->
            versions(holder).stream().anyMatch(version -> version.blob().equals(blob.id())))
        .findFirst();
  }

  private static List<PayloadVersion> versions(Resource holder) {
    return switch (holder) {
      case Config config -> config.versions();
      case Secret secret -> secret.versions();
      case RemovedStack copy ->
          Stream.concat(copy.secrets().stream(), copy.configs().stream())
              .map(RemovedStack.Content::version)
              .toList();
      default -> List.of();
    };
  }

  /**
   * Returns whether the service's current revision or its rollback target is attached to the
   * network.
   */
  private static boolean isAttachedTo(ClusterState state, Service service, Network network) {
    return Stream.of(service.revision(), service.previousRevision())
        .flatMap(Stream::ofNullable)
        .anyMatch(revision -> isAttachedTo(state, revision, network));
  }

  private static boolean isAttachedTo(ClusterState state, Id revision, Network network) {
    return state.serviceRevision(revision).orElseThrow().spec().task().networks().stream()
        .anyMatch(attached -> attached.network().equals(network.meta().name()));
  }

  private static Optional<Resource> findTaskOnNetwork(ClusterState state, Network network) {
    return state
        .tasks()
        .filter(task -> !task.state().isTerminal() && isAttachedTo(state, task.revision(), network))
        .map(Resource.class::cast)
        .findFirst();
  }

  /** Returns whether the task is a singleton, which may keep running after its node was removed. */
  private static boolean mayHoldLease(ClusterState state, Task task) {
    return state
        .serviceRevision(task.revision())
        .filter(revision -> revision.spec().task().isolation().lease() != null)
        .isPresent();
  }
}
