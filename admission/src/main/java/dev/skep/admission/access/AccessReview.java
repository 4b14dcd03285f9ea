package dev.skep.admission.access;

import static dev.skep.admission.decision.RejectedException.attributeTo;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectChange;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.api.Id;
import dev.skep.api.access.RequiredGrant;
import dev.skep.api.access.ServiceLimits;
import dev.skep.api.access.StackNames;
import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.intent.DesiredPayload;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.Access;
import dev.skep.api.model.Access.Grant;
import dev.skep.api.model.ApplySet;
import dev.skep.api.model.Network;
import dev.skep.api.model.Payload;
import dev.skep.api.model.Quota;
import dev.skep.api.model.RemovedStack;
import dev.skep.api.model.Resource;
import dev.skep.api.model.RouteSuspension;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceRoute;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.FailureAction;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.model.Token;
import dev.skep.api.model.VolumeCleanup;
import dev.skep.api.state.CapacityLimits;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Limits a deployer to its stacks. All checks throw a {@link RejectedException} with {@link
 * Rejection.Denied}, and none of them limits an administrator.
 */
public final class AccessReview {
  /** The kinds that a stack consists of. */
  private static final Set<Kind> STACK_KINDS =
      Set.of(Kind.STACK, Kind.SERVICE, Kind.NETWORK, Kind.SECRET, Kind.CONFIG);

  private final ClusterState state;
  private final Access access;
  private final Map<Id, Resource> written = new HashMap<>();

  private AccessReview(ClusterState state, Access access) {
    this.state = state;
    this.access = access;
  }

  /**
   * Returns the request if the requester may make every change in it. A deployer's rights are
   * recorded in the revisions that it writes, so that they also limit later automatic actions.
   *
   * <p>This method also applies {@link CapacityLimits}, {@link CredentialRules} and {@link
   * VolumeOwnership}, which limit administrators too, and cause {@link
   * Rejection.FailedPrecondition}.
   */
  public static AdmittedRequest of(ClusterState state, Access access, AdmittedRequest admitted) {
    if (!access.isAdmin()) {
      new AccessReview(state, access).check(admitted);
    }
    CredentialRules.check(state, admitted.transaction().mutations());
    if (!admitted.restoresPriorState()) {
      VolumeOwnership.check(state, admitted.transaction().mutations());
    }
    AdmittedRequest limited = withinCapacity(state, access, admitted);
    return access.isAdmin() ? limited : withDeployer(limited, access);
  }

  /** Returns the request if it exceeds neither the requester's quota nor the cluster's limits. */
  public static AdmittedRequest withinCapacity(
      ClusterState state, Access access, AdmittedRequest admitted) {
    CapacityLimits limits = new CapacityLimits(state, access, admitted.transaction().mutations());
    Optional<String> problem = limits.findProblem();
    if (problem.isPresent()) {
      throw Rejection.failedPrecondition(problem.get());
    }
    return !access.isAdmin() && limits.mayIncreaseUsage()
        ? admitted.withTransaction(serialized(state, access, admitted.transaction()))
        : admitted;
  }

  /**
   * Makes a deployer's transaction conflict with the concurrent ones that it must be checked after,
   * on whichever manager. It increments the version of a token for the deployer's stacks, as a sync
   * does for its Git source. It also requires the versions of that token and of all deployers of
   * the stacks that it writes. Deployers of other stacks cannot delay it.
   */
  private static Transaction serialized(ClusterState state, Access access, Transaction tx) {
    List<Token> tokens = state.resources(Kind.TOKEN).map(Token.class::cast).toList();
    Optional<Token> own =
        tokens.stream()
            // The usage belongs to the stacks, whatever else the tokens permit.
            .filter(token -> token.access().stacks().equals(access.stacks()))
            // The oldest one stays the same when a pipeline signs in concurrently.
            .min(
                Comparator.comparing((Token it) -> it.meta().createdAt())
                    .thenComparing(Resource::id));
    List<String> stacks = writtenStacks(tx);
    Predicate<Access> sharesStack =
        other -> !other.isAdmin() && stacks.stream().anyMatch(other::manages);
    Stream<Transaction.Precondition> versions =
        Stream.<Stream<? extends Resource>>of(
                own.stream(),
                tokens.stream().filter(token -> sharesStack.test(token.access())),
                state.gitSources().filter(source -> sharesStack.test(source.spec().access())))
            .flatMap(deployers -> deployers.map(Transaction.Precondition::unchanged))
            .distinct();
    return tx.withPreconditions(Stream.concat(tx.preconditions().stream(), versions).toList())
        .withMutations(
            Stream.concat(tx.mutations().stream(), own.stream().map(Mutation.Put::new)).toList());
  }

  private static List<String> writtenStacks(Transaction tx) {
    return tx.mutations().stream()
        .flatMap(mutation ->
            switch (mutation) {
              case Mutation.Put(Stack stack) -> Stream.of(stack.meta().name());
              case Mutation.Put(Resource object) -> Stream.of(Stack.nameIn(object.meta().labels()));
              default -> Stream.<String>empty();
            })
        .distinct()
        .toList();
  }

  /** Returns whether a transaction conflicts with the concurrent ones of a token. */
  public static boolean isSerialized(Transaction tx) {
    return tx.preconditions().stream().anyMatch(it -> it.kind() == Kind.TOKEN && it.version() > 0);
  }

  private static AdmittedRequest withDeployer(AdmittedRequest admitted, Access access) {
    List<Mutation> mutations =
        admitted.transaction().mutations().stream()
            .map(mutation ->
                mutation instanceof Mutation.Put(ServiceRevision revision)
                    ? new Mutation.Put(revision.withDeployer(access))
                    : mutation)
            .toList();
    return admitted.withTransaction(admitted.transaction().withMutations(mutations));
  }

  /** Checks that the requester manages a stack, which does not have to exist. */
  public static void checkStack(Access access, String stack) {
    if (!access.manages(stack)) {
      throw Rejection.denied("stack " + stack + " is not one of your stacks" + patterns(access));
    }
  }

  /** Checks that the requester manages all routes of a host, or its suspension if it has none. */
  public static void checkHost(ClusterState state, Access access, String host) {
    List<ServiceRoute> routes = state.routes(host);
    routes.forEach(route -> checkObject(access, state.service(route.service()).orElseThrow()));
    state
        .suspension(host)
        .filter(_ -> routes.isEmpty())
        .ifPresent(it -> checkLabels(access, it.kind(), host, it.meta().labels()));
  }

  /** Checks that manifests declare only the requester's stacks, before their content is stored. */
  public static void checkDeclared(ClusterState state, Access access, DesiredObjects desired) {
    if (access.isAdmin()) {
      return;
    }
    if (!desired.objects().stream().allMatch(DesiredStack.class::isInstance)) {
      throw Rejection.denied("manifests of other kinds than Stack require the admin role");
    }
    for (DesiredStack stack : desired.stacks()) {
      checkStack(access, stack.name());
      checkExisting(state, access, Kind.SECRET, stack.secrets());
      checkExisting(state, access, Kind.CONFIG, stack.configs());
    }
  }

  /**
   * Content is stored only if it differs from the existing content, which would confirm a guess.
   */
  private static void checkExisting(
      ClusterState state, Access access, Kind kind, List<DesiredPayload> payloads) {
    payloads.stream()
        .filter(payload -> !payload.external())
        .flatMap(payload -> ObjectLookup.findByName(state, kind, payload.name()).stream())
        .forEach(existing -> checkObject(access, existing));
  }

  /**
   * Checks that the requester manages an object. An operation that compares a request with a
   * confidential value must call this method first, or its errors would confirm a guess.
   */
  public static void checkObject(Access access, Resource resource) {
    switch (resource) {
      case Stack _, RemovedStack _ -> checkStack(access, resource.meta().name());
      case VolumeCleanup cleanup -> checkStack(access, cleanup.stack());
      case Service _, Network _, Payload _ ->
          checkLabels(access, resource.kind(), resource.meta().name(), resource.meta().labels());
      case ServiceRevision revision ->
          checkLabels(access, Kind.SERVICE, revision.spec().name(), revision.spec().labels());
      default -> {
        if (!access.isAdmin()) {
          throw reserved(resource.kind());
        }
      }
    }
  }

  /** Checks that the requester may enter a task's container, and so use all that the task has. */
  public static void checkTask(ClusterState state, Access access, Task task) {
    if (access.isAdmin()) {
      return;
    }
    ServiceRevision revision =
        state.serviceRevision(task.revision()).orElseThrow(() -> reserved(Kind.TASK));
    checkObject(access, state.service(task.service()).orElseThrow(() -> reserved(Kind.TASK)));
    checkObject(access, revision);
    new AccessReview(state, access).checkSpec("service ", revision.spec());
  }

  private static void checkLabels(
      Access access, Kind kind, String name, Map<String, String> labels) {
    String stack = Stack.nameIn(labels);
    if (!access.manages(stack)) {
      String owner =
          stack.isEmpty()
              ? "has no " + Stack.NAMESPACE_LABEL + " label, so it is in none"
              : "belongs to stack " + stack + ", which is not one";
      throw Rejection.denied(
          "%s %s %s of your stacks%s".formatted(kind.displayName(), name, owner, patterns(access)));
    }
  }

  private static String patterns(Access access) {
    return access.stacks().isEmpty() ? "" : " (" + String.join(", ", access.stacks()) + ")";
  }

  private static RejectedException reserved(Kind kind) {
    return Rejection.denied("objects of kind '" + kind.displayName() + "' require the admin role");
  }

  private void check(AdmittedRequest admitted) {
    // Unchanged objects count too, because a response that reports them confirms their content.
    for (ObjectChange change : admitted.changes()) {
      if (change.kind() == Kind.VOLUME && change.action() == ObjectChange.Action.KEPT) {
        // The name comes from a removed service, which is checked.
        continue;
      } else if (!STACK_KINDS.contains(change.kind())) {
        throw reserved(change.kind());
      }
      ObjectLookup.findByName(state, change.kind(), change.name()).ifPresent(this::checkObject);
    }
    List<Mutation> mutations = admitted.transaction().mutations();
    for (Mutation mutation : mutations) {
      if (mutation instanceof Mutation.Put(Resource resource)) {
        written.put(resource.id(), resource);
      }
    }
    mutations.forEach(this::check);
  }

  private void check(Mutation mutation) {
    switch (mutation) {
      case Mutation.Put(ApplySet set) -> checkMembers(set.id(), set.members());
      case Mutation.Put(RouteSuspension suspension) -> checkObject(suspension);
      case Mutation.Put(Resource resource) ->
          attributeTo(resource.kind(), resource.meta().name(), () -> checkPut(resource));
      case Mutation.Delete(Kind kind, Id id) when kind == Kind.SET -> checkMembers(id, List.of());
      case Mutation.Delete(Kind kind, Id id) ->
          checkObject(state.resource(kind, id).orElseThrow(() -> reserved(kind)));
      case Mutation.ReportRebalance report ->
          checkObject(state.service(report.service()).orElseThrow(() -> reserved(Kind.SERVICE)));
      case Mutation.SetDesiredState start when start.desired() == TaskState.COMPLETE ->
          checkTask(state, access, state.task(start.task()).orElseThrow(() -> reserved(Kind.TASK)));
      case Mutation.EmitEvent _ -> {}
      default -> throw Rejection.denied("this change requires the admin role");
    }
  }

  private void checkObject(Resource resource) {
    if (resource instanceof RouteSuspension suspension) {
      checkHost(state, access, suspension.host());
    } else {
      checkObject(access, resource);
    }
  }

  /** An apply set can be shared, so only the members that are added or removed are checked. */
  private void checkMembers(Id set, List<ApplySet.Member> members) {
    Set<ApplySet.Member> after = new HashSet<>(members);
    Set<ApplySet.Member> before =
        new HashSet<>(state.applySet(set).map(ApplySet::members).orElse(List.of()));
    Stream.concat(before.stream(), after.stream())
        .filter(member -> before.contains(member) != after.contains(member))
        .flatMap(member -> find(member.kind(), member.object()).stream())
        .forEach(member -> {
          if (member.kind() != Kind.STACK) {
            throw reserved(member.kind());
          }
          checkObject(member);
        });
  }

  private void checkPut(Resource resource) {
    if (resource instanceof ServiceRevision revision) {
      // A revision has no effect on its own. It is checked together with its service.
      if (!(written.get(revision.service()) instanceof Service service
          && service.revision().equals(revision.id()))) {
        throw reserved(Kind.SERVICE_REVISION);
      }
      return;
    }
    Optional<Resource> before = state.resource(resource.kind(), resource.id());
    before.ifPresent(this::checkObject);
    checkObject(resource);
    if (before.filter(old -> old.meta().name().equals(resource.meta().name())).isEmpty()) {
      checkNew(resource);
    }
    if (resource instanceof Service service && !service.isRemoving()) {
      checkService(service);
    }
  }

  private void checkNew(Resource resource) {
    if (resource instanceof Stack
        || resource instanceof RemovedStack
        || resource instanceof VolumeCleanup) {
      return;
    }
    // With an arbitrary name, a deployer could supply the object that another stack refers to.
    String name = resource.meta().name();
    String stack = Stack.nameIn(resource.meta().labels());
    if (!new StackNames(state, access).mayCreate(stack, name)) {
      throw Rejection.denied(
          "%s %s must have a name that starts with '%s_' and not with the name of another stack"
              .formatted(resource.kind().displayName(), name, stack));
    }
    // A node cannot reach the real hosts in a subnet that one of its networks uses.
    if (resource instanceof Network network
        && !network.spec().subnets().isEmpty()
        && !access.has(Grant.HOST_NETWORK)) {
      RequiredGrant subnet = new RequiredGrant(Grant.HOST_NETWORK, "choosing a subnet");
      throw Rejection.denied("network " + name + ": " + subnet.describe());
    }
  }

  private void checkService(Service service) {
    ServiceRevision revision = revision(service.revision()).orElseThrow();
    checkObject(revision);
    checkSpec("service ", revision.spec());
    checkGracePeriod(service, revision.spec());
    // A deployer can make an update fail on purpose. The rollback must not bring back a spec that
    // an administrator has already replaced.
    @Nullable Id target = service.previousRevision();
    if (target != null
        && revision.spec().update().onFailure() == FailureAction.ROLLBACK
        && state.service(service.id()).filter(old -> old.revision().equals(target)).isEmpty()) {
      revision(target)
          .ifPresent(previous -> {
            checkObject(previous);
            checkSpec("the rollback target of service ", previous.spec());
          });
    }
  }

  /** A service can keep a longer period that it already has, such as one from an administrator. */
  private void checkGracePeriod(Service service, ServiceSpec spec) {
    Duration requested = spec.task().container().maxStopDuration();
    Duration current =
        state
            .spec(service.id())
            .map(old -> old.task().container().maxStopDuration())
            .orElse(Duration.ZERO);
    if (requested.compareTo(Quota.MAX_STOP_GRACE_PERIOD) > 0 && requested.compareTo(current) > 0) {
      throw Rejection.denied(
          "service %s: a deployer can set a stop_grace_period of at most %dm%s; shorten it, or ask an administrator to set it"
              .formatted(
                  spec.name(),
                  Quota.MAX_STOP_GRACE_PERIOD.toMinutes(),
                  spec.task().container().preStop().isEmpty()
                      ? ""
                      : ", including the timeouts of pre_stop"));
    }
  }

  private void checkSpec(String prefix, ServiceSpec spec) {
    List<String> problems = new ServiceLimits(state, access, written).problems(spec);
    if (!problems.isEmpty()) {
      throw Rejection.denied(prefix + spec.name() + ": " + String.join("; ", problems));
    }
  }

  private Optional<ServiceRevision> revision(Id id) {
    return find(Kind.SERVICE_REVISION, id).map(ServiceRevision.class::cast);
  }

  private Optional<Resource> find(Kind kind, Id id) {
    return Optional.ofNullable(written.get(id)).or(() -> state.resource(kind, id));
  }
}
