package dev.skep.admission;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.skep.admission.applyset.ApplyOptions;
import dev.skep.admission.applyset.ApplySetAdmission;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.payload.PayloadAdmission;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.api.Id;
import dev.skep.api.intent.DesiredNetwork;
import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.intent.DesiredPayload;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.Event;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ApplyResult;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;

/**
 * A test fixture that runs requests through admission and applies them to an in-memory cluster
 * state, one at a time.
 */
public final class AdmissionFixture {
  public static final String STACK = "shop";
  private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

  private ClusterState state = ClusterState.EMPTY;
  private int requestCount;

  /** An admission operation with every argument bound except the state and the request. */
  @FunctionalInterface
  public interface Operation extends BiFunction<ClusterState, Request, AdmittedRequest> {}

  public static AdmissionFixture empty() {
    return new AdmissionFixture();
  }

  /** Creates a fixture whose initial state is the result of the given mutations. */
  public static AdmissionFixture with(Mutation... mutations) {
    return new AdmissionFixture().and(List.of(mutations));
  }

  public AdmissionFixture and(List<Mutation> mutations) {
    assertThat(commit(Transaction.of(nextRequest().transaction(), mutations)))
        .isInstanceOf(TransactionOutcome.Accepted.class);
    return this;
  }

  public ClusterState state() {
    return state;
  }

  public Request nextRequest() {
    requestCount++;
    return new Request(
        Samples.id("request " + requestCount), START.plusSeconds(requestCount), "root@test");
  }

  /** Evaluates an operation against the current state without applying the result. */
  public AdmittedRequest evaluate(Operation operation) {
    return operation.apply(state, nextRequest());
  }

  /** Returns the rejection of an operation, and fails if the operation is admitted. */
  public Rejection rejection(Operation operation) {
    return assertThrows(RejectedException.class, () -> evaluate(operation)).rejection();
  }

  /** Returns whether an operation is admitted, without applying the result. */
  public boolean admits(Operation operation) {
    try {
      evaluate(operation);
      return true;
    } catch (RejectedException _) {
      return false;
    }
  }

  /**
   * Admits a request and applies its transaction, asserting that both steps succeed. Nothing is
   * applied if the request contains no changes.
   */
  public AdmittedRequest request(Operation operation) {
    AdmittedRequest admitted = evaluate(operation);
    if (!admitted.changesNothing()) {
      assertThat(commit(admitted.transaction())).isInstanceOf(TransactionOutcome.Accepted.class);
    }
    return admitted;
  }

  /**
   * Applies a transaction and returns its outcome. Only an accepted transaction changes the
   * resources.
   */
  public TransactionOutcome commit(Transaction transaction) {
    ApplyResult applied = state.apply(new LogEntry(transaction, START.plusSeconds(requestCount)));
    state = applied.state();
    return applied.outcome();
  }

  /** Returns an operation that applies a single stack with pruning enabled. */
  public static Operation applyOperation(DesiredStack desired, StagedPayloads staged) {
    return applyOperation(desired, staged, ApplyOptions.defaults());
  }

  public static Operation applyOperation(
      DesiredStack desired, StagedPayloads staged, ApplyOptions options) {
    return (current, request) ->
        ApplySetAdmission.apply(current, request, DesiredObjects.of(desired), staged, options);
  }

  public AdmittedRequest apply(DesiredStack desired) {
    return apply(desired, StagedPayloads.none());
  }

  public AdmittedRequest apply(DesiredStack desired, StagedPayloads staged) {
    return request(applyOperation(desired, staged));
  }

  public AdmittedRequest evaluateApply(DesiredStack desired) {
    return evaluate(applyOperation(desired, StagedPayloads.none()));
  }

  public Rejection applyRejection(DesiredStack desired) {
    return rejection(applyOperation(desired, StagedPayloads.none()));
  }

  /**
   * Stages an encrypted blob, as the API handlers do, and returns the version that refers to it.
   */
  public PayloadVersion stage(String content) {
    AdmittedRequest admitted =
        request(
            (current, request) -> PayloadAdmission.stageBlob(request, Samples.encrypted(content)));
    Id blob = PayloadAdmission.blobId(admitted.transaction().id());
    return new PayloadVersion("digest of " + content, blob, content.length());
  }

  public Service service(String name) {
    return state.serviceByName(name).orElseThrow();
  }

  public ServiceSpec spec(String name) {
    return state.spec(service(name).id()).orElseThrow();
  }

  public Stack stack() {
    return state.idByName(Kind.STACK, STACK).flatMap(state::stack).orElseThrow();
  }

  /** Records an outcome for the stack's latest revision, as its controller does. */
  public void recordOutcome(RolloutOutcome outcome, String message) {
    Stack.RevisionStatus status = new Stack.RevisionStatus(outcome, message, null);
    and(List.of(new Mutation.Put(stack().withCurrentStatus(status))));
  }

  /** Records that the stack's latest revision has converged. */
  public void converge() {
    recordOutcome(RolloutOutcome.CONVERGED, "");
  }

  public Event lastEvent() {
    return state.events().toList().getLast();
  }

  public static Map<String, String> stackLabels() {
    return Map.of(Stack.NAMESPACE_LABEL, STACK);
  }

  /** Returns a service spec that has the test stack's namespace label. */
  public static ServiceSpec inStack(String name, long replicas, PublishedPort... ports) {
    return withLabels(Samples.spec(name, replicas, ports), stackLabels());
  }

  public static ServiceSpec withLabels(ServiceSpec spec, Map<String, String> labels) {
    return new ServiceSpec(
        spec.name(),
        labels,
        spec.task(),
        spec.mode(),
        spec.update(),
        spec.rollback(),
        spec.endpoint(),
        List.of());
  }

  public static ServiceSpec withContainer(ServiceSpec spec, ContainerSpec container) {
    return spec.withTask(spec.task().withContainer(container));
  }

  public static DesiredStack services(ServiceSpec... services) {
    return stack(List.of(services), List.of(), List.of(), List.of());
  }

  public static DesiredStack stack(
      List<ServiceSpec> services,
      List<DesiredNetwork> networks,
      List<DesiredPayload> secrets,
      List<DesiredPayload> configs) {
    return new DesiredStack(STACK, "the manifest", services, networks, secrets, configs);
  }

  /**
   * Returns a description of each object in the request, such as {@code service web created},
   * including unchanged objects.
   */
  public static List<String> describeChanges(AdmittedRequest admitted) {
    return admitted.changes().stream()
        .map(change ->
            change.kind().displayName() + " " + change.name() + " " + change.action().displayName())
        .toList();
  }

  public static List<String> preconditionKinds(Transaction transaction) {
    return transaction.preconditions().stream()
        .map(p -> p.kind().displayName())
        .distinct()
        .toList();
  }
}
