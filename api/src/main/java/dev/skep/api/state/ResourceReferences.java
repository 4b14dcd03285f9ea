package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.Resource;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.value.Kind;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the services that refer to a network, secret, or config, and the cluster-level objects that
 * refer to a secret. The state machine, garbage collection, and admission all use this class to
 * decide whether such an object can be deleted.
 *
 * <p>It scans all retained service revisions. The query is rare, and an index would slow down every
 * commit.
 *
 * @param revisions supplies all retained revisions of all services
 * @param services looks up a service by ID
 * @param tasks returns the tasks of a service
 * @param backups supplies all backups
 * @param addresses supplies all floating addresses
 * @param ingress supplies the settings of the Ingress
 * @param settings supplies the cluster's settings
 */
public record ResourceReferences(
    Supplier<Stream<ServiceRevision>> revisions,
    Function<Id, Optional<Service>> services,
    Function<Id, Stream<Task>> tasks,
    Supplier<Stream<ScheduledBackup>> backups,
    Supplier<Stream<FloatingAddress>> addresses,
    Supplier<Ingress.Spec> ingress,
    Supplier<Cluster.Spec> settings) {

  /**
   * The reason for retaining a service revision that refers to a network, secret, or config.
   * Constants are listed in order of precedence, and the first one that applies is used.
   */
  public enum RetentionReason {
    /** The revision is the service's current spec, even if the service is being removed. */
    CURRENT,
    /** At least one task that uses the service revision has not terminated. */
    RUNNING,
    /** The revision is the rollback target of a service that is not being removed. */
    ROLLBACK_TARGET,
    /** Only a stack's history or a terminated task refers to the revision. */
    HISTORY
  }

  /**
   * A reference from a service to an object.
   *
   * @param name the service name
   * @param active whether the service exists and is not being removed
   * @param retentionReason the reason why the referring revision is retained
   */
  public record Reference(String name, boolean active, RetentionReason retentionReason) {}

  /** Returns an instance that finds references in the given state. */
  public static ResourceReferences in(ClusterState state) {
    return new ResourceReferences(
        () -> state.resources(Kind.SERVICE_REVISION).map(ServiceRevision.class::cast),
        state::service,
        state::tasksOfService,
        state::backups,
        state::floatingAddresses,
        state::ingress,
        state::settings);
  }

  /**
   * Returns all references of services to a network, secret, or config, sorted by retention reason
   * and then by service name.
   */
  public List<Reference> of(Resource resource) {
    return revisions
        .get()
        .filter(revision -> refersTo(revision.spec(), resource))
        .map(this::reference)
        .sorted(Comparator.comparing(Reference::retentionReason).thenComparing(Reference::name))
        .toList();
  }

  private Reference reference(ServiceRevision revision) {
    Optional<Service> service = services.apply(revision.service());
    boolean active = service.filter(found -> !found.isRemoving()).isPresent();
    return new Reference(
        revision.spec().name(), active, retentionReason(revision, service, active));
  }

  private RetentionReason retentionReason(
      ServiceRevision revision, Optional<Service> service, boolean active) {
    if (service.map(Service::revision).filter(revision.id()::equals).isPresent()) {
      return RetentionReason.CURRENT;
    }
    boolean running =
        tasks
            .apply(revision.service())
            .anyMatch(task -> task.revision().equals(revision.id()) && !task.state().isTerminal());
    if (running) {
      return RetentionReason.RUNNING;
    }
    @Nullable Id previous = service.map(Service::previousRevision).orElse(null);
    return active && revision.id().equals(previous)
        ? RetentionReason.ROLLBACK_TARGET
        : RetentionReason.HISTORY;
  }

  private static boolean refersTo(ServiceSpec spec, Resource resource) {
    TaskSpec task = spec.task();
    return switch (resource.kind()) {
      case NETWORK ->
          task.networks().stream()
              .anyMatch(attachment -> attachment.network().equals(resource.meta().name()));
      case SECRET -> spec.secrets().stream().anyMatch(f -> resource.id().equals(f.object()));
      case CONFIG -> spec.configs().stream().anyMatch(f -> resource.id().equals(f.object()));
      default -> false;
    };
  }

  /**
   * Returns the references that prevent garbage collection of an object. History references count
   * for secrets and configs, which cannot be recreated. They do not count for networks, which can
   * be recreated from the stack's history.
   */
  public List<Reference> blockingGc(Resource resource) {
    return resource.kind() == Kind.NETWORK ? blockingDeletion(resource) : of(resource);
  }

  /**
   * Returns the subset of the given objects that can be garbage-collected. All objects are checked
   * in a single scan.
   */
  public List<Resource> unreferenced(List<Resource> resources) {
    Set<Resource> unreferenced = new LinkedHashSet<>(resources);
    unreferenced.removeIf(resource -> checkCredentials(resource).isPresent());
    revisions
        .get()
        .forEach(revision ->
            unreferenced.removeIf(resource ->
                refersTo(revision.spec(), resource)
                    && (resource.kind() != Kind.NETWORK
                        || reference(revision).retentionReason() != RetentionReason.HISTORY)));
    return List.copyOf(unreferenced);
  }

  /**
   * Returns the references that prevent a user from deleting an object. Purely historical
   * references do not prevent deletion.
   */
  public List<Reference> blockingDeletion(Resource resource) {
    return of(resource).stream()
        .filter(reference -> reference.retentionReason() != RetentionReason.HISTORY)
        .toList();
  }

  /**
   * Returns whether all references that prevent the deletion of an object are about to be removed.
   */
  public boolean isBeingReleased(Resource resource) {
    return checkCredentials(resource).isEmpty()
        && blockingDeletion(resource).stream()
            .noneMatch(reference ->
                reference.active() && reference.retentionReason() != RetentionReason.RUNNING);
  }

  /**
   * Returns a user-facing message that explains why an object cannot be deleted, or empty if it can
   * be.
   */
  public Optional<String> checkDeletion(Resource resource) {
    return checkCredentials(resource).or(() -> checkServices(resource));
  }

  /** Returns a user-facing message if the object is a secret that is referenced by its name. */
  public Optional<String> checkCredentials(Resource resource) {
    String name = resource.meta().name();
    if (resource.kind() != Kind.SECRET) {
      return Optional.empty();
    } else if (ingress.get().acme().secrets().contains(name)) {
      return Optional.of(
          "secret '%s' is in use by the Ingress, which cannot renew certificates without it; remove it from acme.dns.secrets first"
              .formatted(name));
    } else if (settings.get().effectiveDashboard().secrets().contains(name)) {
      return Optional.of(
          "secret '%s' is in use by the dashboard; first run 'skep swarm update' with another --dashboard-cert, or with --dashboard=false"
              .formatted(name));
    }
    return backups
        .get()
        .filter(backup -> backup.spec().repository().secrets().containsValue(name))
        .map(backup -> backup.meta().name())
        .min(Comparator.naturalOrder())
        .map(backup ->
            "secret '%s' is in use by backup %s, which cannot read its snapshots without it; change or delete the backup first"
                .formatted(name, backup))
        .or(() -> checkHooks(name));
  }

  private Optional<String> checkHooks(String secret) {
    return addresses
        .get()
        .filter(address -> address.spec().secrets().contains(secret))
        .map(address -> address.meta().name())
        .min(Comparator.naturalOrder())
        .map(address ->
            "secret '%s' is in use by floating address %s, which cannot move without it; remove it from onMove.secrets first"
                .formatted(secret, address));
  }

  private Optional<String> checkServices(Resource resource) {
    return blockingDeletion(resource).stream()
        .findFirst()
        .map(reference ->
            resource.kind().displayName()
                + " '"
                + resource.meta().name()
                + "' "
                + describe(reference));
  }

  /**
   * Describes how a service uses an object, for an error message. If the reference is from the
   * service's current spec, the wording matches Swarm's.
   */
  private static String describe(Reference reference) {
    return switch (reference.retentionReason()) {
      case CURRENT -> "is in use by the following service: " + reference.name();
      case RUNNING ->
          "is in use by tasks of service " + reference.name() + " that have not terminated";
      case ROLLBACK_TARGET, HISTORY -> "is needed to roll back service " + reference.name();
    };
  }
}
