package dev.skep.admission.decision;

import dev.skep.admission.diff.FieldChange;
import dev.skep.admission.diff.FieldDiff;
import dev.skep.api.Id;
import dev.skep.api.access.ClusterCredential;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Reason;
import dev.skep.api.model.Resource;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.value.Kind;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Collects the preconditions, mutations and reported changes of a request during admission. */
public final class TransactionBuilder {
  private final Request request;
  private final String operation;
  private final Set<Precondition> preconditions = new LinkedHashSet<>();
  private final List<Mutation> mutations = new ArrayList<>();
  private final Map<Kind, Map<String, Resource>> written = new EnumMap<>(Kind.class);
  private final List<ObjectChange> changes = new ArrayList<>();
  private final List<AdmissionWarning> warnings = new ArrayList<>();

  /**
   * Creates an empty builder.
   *
   * @param operation the name of the operation, used as the source of events, for example {@code
   *     scale}
   */
  public TransactionBuilder(Request request, String operation) {
    this.request = request;
    this.operation = operation;
  }

  /** Returns the request that is being admitted. */
  public Request request() {
    return request;
  }

  /** Derives the ID of a new object from the transaction ID. */
  public Id newId(Kind kind, String name) {
    return Id.derive(request.transaction(), kind.displayName() + "/" + name);
  }

  /** Returns the metadata of a new object. */
  public Metadata newMetadata(Kind kind, String name, Map<String, String> labels) {
    return Metadata.of(newId(kind, name), name, labels);
  }

  /** Returns the cause to record in the service revisions that this request creates. */
  public ServiceRevision.Cause cause() {
    return ServiceRevision.Cause.request(request.requester(), operation);
  }

  /**
   * Creates the next revision of a service. Scaling or restarting the service does not change who
   * wrote its spec, so such a revision keeps the {@linkplain ServiceRevision#deployer deployer}.
   */
  public ServiceRevision createRevision(ClusterState state, Service service, ServiceSpec spec) {
    if (service.isOneOff()) {
      throw Rejection.failedPrecondition(
          "service %1$s runs a one-off task and cannot be changed; to end it, run 'skep service rm %1$s'"
              .formatted(spec.name()));
    }
    ServiceRevision current = state.serviceRevision(service.revision()).orElseThrow();
    // A user who rotates a secret or updates an image has not reviewed the services that use it.
    UnaryOperator<FileReference> anyContent = file -> file.withDigest("");
    boolean keepsAuthor =
        operation.equals(ServiceRevision.Cause.IMAGE_UPDATE)
            || spec.withForceUpdateOf(current.spec())
                .mapFiles(anyContent)
                .hasSameTaskConfig(current.spec().mapFiles(anyContent));
    ServiceRevision next =
        ServiceRevision.of(
                newId(Kind.SERVICE_REVISION, spec.name()), service.id(), service.number() + 1, spec)
            .withCause(cause())
            .withDeployer(keepsAuthor ? current.deployer() : null);
    mutate(new Mutation.Put(next));
    return next;
  }

  /** Adds a precondition that the object is unchanged at commit time. */
  public void requireUnchanged(Resource resource) {
    preconditions.add(Precondition.unchanged(resource));
  }

  /** Adds a precondition. */
  public void require(Precondition precondition) {
    preconditions.add(precondition);
  }

  /** Adds a precondition that the object does not exist at commit time. */
  public void requireAbsent(Kind kind, Id id) {
    preconditions.add(Precondition.absent(kind, id));
  }

  /** Creates an object. */
  public void create(Resource resource) {
    create(resource, List.of());
  }

  /** Creates an object and includes the given fields in the reported change. */
  public void create(Resource resource, List<FieldChange> fields) {
    mutate(new Mutation.Put(resource));
    reportChange(resource, ObjectChange.Action.CREATED, false, fields);
  }

  /** Replaces an object, with the precondition that it is unchanged at commit time. */
  public void update(Resource before, Resource after) {
    update(before, after, false, List.of());
  }

  /**
   * Replaces an object, with the precondition that it is unchanged at commit time.
   *
   * @param rolls whether the update replaces tasks
   * @param fields the changed fields
   */
  public void update(Resource before, Resource after, boolean rolls, List<FieldChange> fields) {
    requireUnchanged(before);
    mutate(new Mutation.Put(after));
    reportChange(after, ObjectChange.Action.UPDATED, rolls, fields);
  }

  /**
   * Replaces a network, secret, config, policy or notification and reports the changed fields. If
   * nothing differs, this is equivalent to {@link #keepUnchanged}.
   */
  public void updateIfChanged(Resource before, Resource after) {
    if (before.equals(after)) {
      keepUnchanged(before);
    } else {
      update(before, after, false, FieldDiff.changed(before, after));
    }
  }

  /** Marks an object for removal by replacing it with {@code removing}. */
  public void remove(Resource before, Resource removing) {
    requireUnchanged(before);
    mutate(new Mutation.Put(removing));
    reportChange(before, ObjectChange.Action.REMOVED);
  }

  /** Deletes an object immediately. */
  public void delete(Resource resource) {
    requireUnchanged(resource);
    mutate(new Mutation.Delete(resource.kind(), resource.id()));
    reportChange(resource, ObjectChange.Action.REMOVED);
  }

  /** Reports an object as unchanged. */
  public void reportUnchanged(Resource resource) {
    reportChange(resource, ObjectChange.Action.UNCHANGED);
  }

  /**
   * Reports an object as unchanged and adds a precondition that it is still unchanged at commit
   * time.
   */
  public void keepUnchanged(Resource resource) {
    requireUnchanged(resource);
    reportUnchanged(resource);
  }

  /** Adds a mutation that is not reported to the user as a change. */
  public void mutate(Mutation mutation) {
    mutations.add(mutation);
    if (mutation instanceof Mutation.Put(Resource resource)) {
      written
          .computeIfAbsent(resource.kind(), kind -> new HashMap<>())
          .put(resource.meta().name(), resource);
    }
  }

  /** Reports a change without adding a mutation. */
  public void reportChange(Resource resource, ObjectChange.Action action) {
    reportChange(resource, action, false, List.of());
  }

  /** Adds the routes, ports and volumes that a service loses to the change reported last. */
  public void reportRemovals(List<String> removals) {
    ObjectChange last = changes.removeLast();
    changes.add(
        new ObjectChange(
            last.kind(), last.name(), last.action(), last.rolls(), last.fields(), removals));
  }

  private void reportChange(
      Resource resource, ObjectChange.Action action, boolean rolls, List<FieldChange> fields) {
    String name = resource.meta().name();
    changes.add(
        new ObjectChange(
            resource.kind(),
            name.isEmpty() ? resource.id().toString() : name,
            action,
            rolls,
            fields));
  }

  /**
   * Returns the new version of the named object, or empty if this transaction does not write it.
   */
  public Optional<Resource> written(Kind kind, String name) {
    return Optional.ofNullable(written.getOrDefault(kind, Map.of()).get(name));
  }

  /** Returns the new versions of all objects that this transaction creates or updates. */
  public Stream<Resource> written() {
    return mutations.stream()
        .filter(Mutation.Put.class::isInstance)
        .map(mutation -> ((Mutation.Put) mutation).resource());
  }

  /**
   * Returns the new versions of the objects of one type that this transaction creates or updates.
   */
  public <T extends Resource> Stream<T> written(Class<T> type) {
    return written().filter(type::isInstance).map(type::cast);
  }

  /** Returns the named object as it will be after this transaction, ignoring deletions. */
  public Optional<Resource> find(ClusterState state, Kind kind, String name) {
    return written(kind, name).or(() -> ObjectLookup.findByName(state, kind, name));
  }

  /**
   * Returns the specs of all services as they will be after this transaction, by service ID.
   * Automatically assigned port numbers are filled in.
   */
  public SortedMap<Id, ServiceSpec> servicesAfter(ClusterState state) {
    return servicesAfter(state, state.activeServices());
  }

  /**
   * Like {@link #servicesAfter(ClusterState)}, but returns only the selected services and those
   * that this transaction revises. The cost does not depend on the number of other services.
   */
  public SortedMap<Id, ServiceSpec> servicesAfter(ClusterState state, Stream<Service> selected) {
    SortedMap<Id, ServiceSpec> after = new TreeMap<>();
    selected.forEach(service ->
        state
            .spec(service.id())
            .ifPresent(s -> after.put(service.id(), withAssignedPorts(state, service.id(), s))));
    for (Mutation mutation : mutations) {
      switch (mutation) {
        case Mutation.Put(ServiceRevision revision) ->
            after.put(
                revision.service(), withAssignedPorts(state, revision.service(), revision.spec()));
        case Mutation.Put(Service service) when service.isRemoving() -> after.remove(service.id());
        default -> {}
      }
    }
    return after;
  }

  /**
   * Returns a copy of the spec that includes the automatically assigned port numbers that the
   * service keeps.
   */
  private static ServiceSpec withAssignedPorts(ClusterState state, Id service, ServiceSpec spec) {
    return state
        .service(service)
        .map(Service::endpoint)
        .map(endpoint -> endpoint.retainFor(spec).ports())
        .filter(assigned -> !assigned.isEmpty())
        .map(assigned -> spec.withPorts(spec.endpoint().resolvePorts(assigned)))
        .orElse(spec);
  }

  /** Returns the backups that exist after the transaction. */
  public Stream<ScheduledBackup> backupsAfter(ClusterState state) {
    return after(ScheduledBackup.class, state.backups());
  }

  /** Returns the floating addresses that exist after the transaction. */
  public Stream<FloatingAddress> floatingAddressesAfter(ClusterState state) {
    return after(FloatingAddress.class, state.floatingAddresses());
  }

  /** Returns the objects that can refer to secrets by name after the transaction. */
  public Stream<Resource> credentialUsersAfter(ClusterState state) {
    return after(Resource.class, ClusterCredential.users(state));
  }

  private <T extends Resource> Stream<T> after(Class<T> type, Stream<T> stored) {
    return Stream.concat(
            written(type), stored.filter(it -> written(it.kind(), it.meta().name()).isEmpty()))
        .filter(it -> !deletes(it));
  }

  /** Returns the cluster's settings after the transaction. */
  public Cluster.Spec settingsAfter(ClusterState state) {
    return written(Cluster.class).map(Cluster::spec).findAny().orElseGet(state::settings);
  }

  /** Returns the proxy's settings after the transaction. */
  public Ingress.Spec ingressAfter(ClusterState state) {
    Ingress.Spec spec = state.ingress();
    for (Mutation mutation : mutations) {
      switch (mutation) {
        case Mutation.Put(Ingress ingress) -> spec = ingress.spec();
        case Mutation.Delete(Kind kind, Id _) when kind == Kind.INGRESS ->
            spec = Ingress.Spec.DEFAULTS;
        default -> {}
      }
    }
    return spec;
  }

  /** Returns whether the transaction deletes a resource. */
  public boolean deletes(Resource resource) {
    return mutations().contains(new Mutation.Delete(resource.kind(), resource.id()));
  }

  /** Returns the mutations in order. */
  public List<Mutation> mutations() {
    return List.copyOf(mutations);
  }

  /** Replaces the mutations with a reordered list. */
  public void reorder(List<Mutation> ordered) {
    mutations.clear();
    mutations.addAll(ordered);
  }

  /** Returns whether no mutation has been added yet. */
  public boolean changesNothing() {
    return mutations.isEmpty();
  }

  /** Returns the number of mutations added so far. */
  public int size() {
    return mutations.size();
  }

  /** Returns the changes reported so far. */
  public List<ObjectChange> changes() {
    return changes;
  }

  /** Emits an event whose actor is the requester. */
  public TransactionBuilder event(Resource subject, EventReason reason, String message) {
    return emit(Event.of(operation, subject, reason, message));
  }

  /** Emits an event that reports a failure, and whose actor is the requester. */
  public TransactionBuilder event(Resource subject, EventReason reason, Reason detail) {
    return emit(Event.of(operation, subject, reason, detail));
  }

  private TransactionBuilder emit(Event event) {
    mutations.add(new Mutation.EmitEvent(event.withActor(request.requester())));
    return this;
  }

  /** Reports a consequence of the request to the user. */
  public void warn(AdmissionWarning warning) {
    warnings.add(warning);
  }

  /**
   * Builds the admitted request from the current contents of this builder. It has its preconditions
   * even if it changes nothing, because callers can add mutations that depend on them.
   */
  public AdmittedRequest build() {
    Transaction transaction =
        new Transaction(
            request.transaction(), List.copyOf(preconditions), mutations, Transaction.ANY_TERM);
    return new AdmittedRequest(transaction, changes).withWarnings(warnings);
  }
}
