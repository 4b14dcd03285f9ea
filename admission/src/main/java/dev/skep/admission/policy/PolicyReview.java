package dev.skep.admission.policy;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectChange;
import dev.skep.admission.decision.PolicyViolation;
import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.policy.PolicySubject.Finding;
import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.Policy;
import dev.skep.api.model.Policy.Enforcement;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.Kind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Evaluates the cluster's policies for a request that has passed all other admission rules. */
public final class PolicyReview {
  private final ClusterState state;
  private final AdmittedRequest admitted;
  private final SchemaValidator validator;

  /** The policies in effect after the request, keyed by name. */
  private final Map<String, Policy> policies = new TreeMap<>();

  /** The service specs that the request writes, by service name. */
  private final Map<String, ServiceSpec> specs = new HashMap<>();

  /**
   * The spec of the service from which each new one-off task is derived, by the name of its job.
   */
  private final Map<String, ServiceSpec> origins = new HashMap<>();

  private PolicyReview(ClusterState state, AdmittedRequest admitted, SchemaValidator validator) {
    this.state = state;
    this.admitted = admitted;
    this.validator = validator;
    policies(state).forEach(policy -> policies.put(policy.meta().name(), policy));
    for (Mutation mutation : admitted.transaction().mutations()) {
      switch (mutation) {
        case Mutation.Put(Policy policy) -> policies.put(policy.meta().name(), policy);
        case Mutation.Put(ServiceRevision revision) ->
            specs.put(revision.spec().name(), revision.spec());
        case Mutation.Put(Service job) ->
            Optional.ofNullable(job.oneOffOf())
                .flatMap(state::spec)
                .ifPresent(origin -> origins.put(job.meta().name(), origin));
        case Mutation.Delete(Kind kind, Id id) when kind == Kind.POLICY ->
            policies.values().removeIf(policy -> policy.id().equals(id));
        default -> {}
      }
    }
  }

  /**
   * Applies the policies to an admitted request. Policies that the request adds are enforced, and
   * policies that it removes are not. The request is rejected only for violations that it
   * introduces. Existing violations, and violations of a new policy by other services, are reported
   * as warnings.
   */
  public static AdmittedRequest of(
      ClusterState state, AdmittedRequest admitted, SchemaValidator validator) {
    return new PolicyReview(state, admitted, validator).result();
  }

  /** Returns all current violations of a policy, sorted by service name. */
  public static List<PolicyViolation> of(
      ClusterState state, Policy policy, SchemaValidator validator) {
    return userServices(state)
        .sorted(Comparator.comparing(ServiceSpec::name))
        .flatMap(spec -> PolicySubject.of(spec).findings(policy, validator).stream())
        .map(finding -> finding.violation(false))
        .toList();
  }

  /** Omits the proxy, whose spec users cannot change. */
  private static Stream<ServiceSpec> userServices(ClusterState state) {
    return state.activeSpecs().filter(spec -> !ProxyService.isProxy(spec.name()));
  }

  private static Stream<Policy> policies(ClusterState state) {
    return state.resources(Kind.POLICY).map(Policy.class::cast);
  }

  private AdmittedRequest result() {
    if (policies.isEmpty()) {
      return admitted;
    }
    Set<String> removed = services(true);
    Set<String> requested = services(false);
    List<PolicyViolation> violations = new ArrayList<>();
    requested.forEach(service -> violations.addAll(violationsOf(service)));
    Set<Policy> known = policies(state).collect(Collectors.toSet());
    List<Policy> written =
        policies.values().stream().filter(policy -> !known.contains(policy)).toList();
    if (!written.isEmpty()) {
      userServices(state)
          .filter(spec -> !removed.contains(spec.name()) && !requested.contains(spec.name()))
          .map(PolicySubject::of)
          .flatMap(other ->
              written.stream().flatMap(policy -> other.findings(policy, validator).stream()))
          .forEach(finding -> violations.add(finding.violation(false)));
    }
    if (violations.stream().anyMatch(PolicyViolation::rejected)) {
      throw new RejectedException(new Rejection.Forbidden(violations));
    }
    return admitted.withViolations(violations);
  }

  /**
   * Returns the names of the services that the request removes if {@code removed} is true, or of
   * its other services otherwise.
   */
  private Set<String> services(boolean removed) {
    return admitted.changes().stream()
        .filter(change -> change.kind() == Kind.SERVICE)
        .filter(change -> removed == (change.action() == ObjectChange.Action.REMOVED))
        .map(ObjectChange::name)
        .filter(name -> !ProxyService.isProxy(name))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private List<PolicyViolation> violationsOf(String name) {
    Optional<ServiceSpec> origin = Optional.ofNullable(origins.get(name));
    Optional<ServiceSpec> before =
        origin.or(() -> state.idByName(Kind.SERVICE, name).flatMap(state::spec));
    Optional<ServiceSpec> after =
        Optional.ofNullable(specs.get(name))
            .map(spec -> origin.map(it -> withProcessOf(spec, it)).orElse(spec))
            .or(() -> before);
    List<PolicyViolation> violations = new ArrayList<>();
    after
        .map(PolicySubject::of)
        .ifPresent(service -> {
          for (Policy policy : policies.values()) {
            List<Finding> findings = service.findings(policy, validator);
            List<Finding> known =
                findings.isEmpty() || before.isEmpty()
                    ? new ArrayList<>()
                    : new ArrayList<>(PolicySubject.of(before.get()).findings(policy, validator));
            boolean rejects =
                policy.enforce() == Enforcement.REFUSE && !admitted.restoresPriorState();
            for (Finding finding : findings) {
              boolean isNew = !consumeExisting(finding, known);
              violations.add(finding.violation(rejects && isNew));
            }
          }
        });
    return violations;
  }

  /**
   * Returns whether a violation existed before the request. Each existing violation matches at most
   * one finding and is then removed from {@code known}.
   */
  private static boolean consumeExisting(Finding finding, List<Finding> known) {
    Optional<Finding> match = known.stream().filter(finding::isSameViolation).findFirst();
    match.ifPresent(known::remove);
    return match.isPresent();
  }

  /**
   * A one-off task is reviewed as an update of its service, because its user chooses only these
   * settings.
   */
  private static ServiceSpec withProcessOf(ServiceSpec job, ServiceSpec service) {
    ContainerSpec process = job.task().container();
    return service.withTask(
        service
            .task()
            .withContainer(
                service.task().container().toBuilder()
                    .command(process.command())
                    .args(process.args())
                    .env(process.env())
                    .user(process.user())
                    .workingDir(process.workingDir())
                    .build()));
  }
}
