package dev.skep.admission.policy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.applyset.ApplyOptions;
import dev.skep.admission.applyset.ApplySetAdmission;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectChange;
import dev.skep.admission.decision.PolicyViolation;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.admission.policy.SchemaValidator.Mismatch;
import dev.skep.admission.service.ServiceAdmission;
import dev.skep.admission.stack.StackAdmission;
import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.intent.DesiredPolicy;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.Policy;
import dev.skep.api.model.Policy.Enforcement;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.json.Tree;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class PolicyReviewTest {
  /** A stub JSON Schema validator that requires the image to start with the schema's only value. */
  private static final SchemaValidator PREFIX_VALIDATOR =
      (schema, service) -> {
        String desired = schema.replaceAll(".*:\"|\"}", "");
        return service.at("image").text().startsWith(desired)
            ? List.of()
            : List.of(new Mismatch(List.of("image"), "does not begin with " + desired));
      };

  private final AdmissionFixture fixture =
      AdmissionFixture.with(new Mutation.Put(Samples.cluster()));

  private static DesiredPolicy imagePolicy(Enforcement enforce, Map<String, String> appliesTo) {
    Tree schema = Tree.of(Map.of("image", Tree.of("ours/")));
    return new DesiredPolicy("ours", Map.of(), schema, "use ours", enforce, appliesTo);
  }

  private static ServiceSpec service(String name, String image) {
    return AdmissionFixture.withContainer(
        AdmissionFixture.inStack(name, 1), ContainerSpec.of(image).build());
  }

  private static AdmissionFixture.Operation review(AdmissionFixture.Operation operation) {
    return (state, request) ->
        PolicyReview.of(state, operation.apply(state, request), PREFIX_VALIDATOR);
  }

  private static AdmissionFixture.Operation applyOperation(
      List<DesiredPolicy> policies, DesiredStack... stacks) {
    DesiredObjects desired = new DesiredObjects(List.copyOf(policies)).withStacks(List.of(stacks));
    ApplyOptions options = new ApplyOptions(Optional.of("all"), true, List.of());
    return (state, request) ->
        ApplySetAdmission.apply(state, request, desired, StagedPayloads.none(), options);
  }

  private static AdmissionFixture.Operation applyOperation(ServiceSpec... services) {
    return AdmissionFixture.applyOperation(
        AdmissionFixture.services(services), StagedPayloads.none());
  }

  private void applyPolicy(DesiredPolicy policy) {
    fixture.request(applyOperation(List.of(policy)));
  }

  private void assertRejected(AdmissionFixture.Operation operation, String... services) {
    Rejection result = fixture.rejection(operation);
    assertThat(result).isInstanceOf(Rejection.Forbidden.class);
    assertThat(((Rejection.Forbidden) result).violations())
        .filteredOn(PolicyViolation::rejected)
        .extracting(PolicyViolation::service)
        .containsExactly(services);
  }

  private void assertAdmitted(AdmissionFixture.Operation operation, String... reported) {
    assertThat(fixture.evaluate(operation).violations())
        .extracting(PolicyViolation::service)
        .containsExactly(reported);
  }

  @Test
  void rejectsViolationsInStackAndStandaloneServices() {
    applyPolicy(imagePolicy(Enforcement.REFUSE, Map.of()));
    assertRejected(review(applyOperation(service("shop_web", "other/web"))), "shop_web");
    ServiceSpec standalone = Samples.spec("alone", 1);
    AdmissionFixture.Operation created =
        review((state, request) -> ServiceAdmission.create(state, request, standalone));
    assertRejected(created, "alone");
    assertThat(fixture.rejection(created).message())
        .isEqualTo(
            "service alone violates policy ours: use ours (image does not begin with ours/)");
    assertAdmitted(review(applyOperation(service("shop_web", "ours/web"))));
  }

  @Test
  void warnPolicyReportsViolationWithoutRejecting() {
    applyPolicy(imagePolicy(Enforcement.WARN, Map.of()));
    assertAdmitted(review(applyOperation(service("shop_web", "other/web"))), "shop_web");
  }

  @Test
  void policyAppliesOnlyToServicesWithMatchingLabels() {
    applyPolicy(imagePolicy(Enforcement.REFUSE, Map.of("com.docker.stack.namespace", "shop")));
    assertRejected(review(applyOperation(service("shop_web", "other/web"))), "shop_web");
    ServiceSpec standalone = Samples.spec("alone", 1);
    assertAdmitted(review((state, request) -> ServiceAdmission.create(state, request, standalone)));
  }

  @Test
  void newPolicyAppliesToServicesInSameRequest() {
    List<DesiredPolicy> policies = List.of(imagePolicy(Enforcement.REFUSE, Map.of()));
    assertRejected(
        review(
            applyOperation(policies, AdmissionFixture.services(service("shop_web", "other/web")))),
        "shop_web");
  }

  @Test
  void policyRemovedInSameRequestIsNotEnforced() {
    applyPolicy(imagePolicy(Enforcement.REFUSE, Map.of()));
    assertAdmitted(
        review(
            applyOperation(
                List.of(), AdmissionFixture.services(service("shop_web", "other/web")))));
  }

  @Test
  void newPolicyReportsExistingViolationsWithoutRejecting() {
    fixture.request(
        applyOperation(service("shop_db", "ours/db"), service("shop_web", "other/web")));
    assertAdmitted(
        review(applyOperation(List.of(imagePolicy(Enforcement.REFUSE, Map.of())))), "shop_web");
    applyPolicy(imagePolicy(Enforcement.REFUSE, Map.of()));
    assertAdmitted(review(applyOperation(List.of(imagePolicy(Enforcement.REFUSE, Map.of())))));
    Policy policy = (Policy) fixture.state().resources(Kind.POLICY).findFirst().orElseThrow();
    assertThat(PolicyReview.of(fixture.state(), policy, PREFIX_VALIDATOR))
        .extracting(PolicyViolation::service)
        .containsExactly("shop_web");
  }

  @Test
  void allowsExistingViolationButRejectsNewViolatingValue() {
    fixture.request(applyOperation(service("shop_web", "other/web:1")));
    applyPolicy(imagePolicy(Enforcement.REFUSE, Map.of()));
    assertAdmitted(
        review((state, request) -> ServiceAdmission.scale(state, request, "shop_web", 5)),
        "shop_web");
    assertAdmitted(review(applyOperation(service("shop_web", "other/web:1"))), "shop_web");
    assertRejected(review(applyOperation(service("shop_web", "other/web:2"))), "shop_web");
  }

  @Test
  void neverRejectsRollbackOrRemoval() {
    fixture.request(applyOperation(service("shop_web", "other/web:1")));
    fixture.converge();
    fixture.request(applyOperation(service("shop_web", "ours/web:1")));
    applyPolicy(imagePolicy(Enforcement.REFUSE, Map.of()));
    assertAdmitted(
        review((state, request) -> ServiceAdmission.rollback(state, request, "shop_web")),
        "shop_web");
    assertAdmitted(
        review((state, request) ->
            StackAdmission.rollback(state, request, "shop", OptionalLong.empty())),
        "shop_web");
    fixture.request(applyOperation(service("shop_web", "ours/web:2")));
    assertAdmitted(review((state, request) -> StackAdmission.remove(state, request, "shop")));
  }

  @Test
  void policyIsUpdatedAndPrunedLikeOtherSetMembers() {
    applyPolicy(imagePolicy(Enforcement.REFUSE, Map.of()));
    AdmittedRequest changed =
        fixture.evaluate(applyOperation(List.of(imagePolicy(Enforcement.WARN, Map.of()))));
    assertThat(changed.changed())
        .extracting(ObjectChange::summary)
        .containsExactly("policy ours updated (enforce)");
    assertThat(
            fixture
                .evaluate(applyOperation(List.of(imagePolicy(Enforcement.REFUSE, Map.of()))))
                .changed())
        .isEmpty();
    fixture.request(applyOperation(List.of()));
    assertThat(fixture.state().resources(Kind.POLICY)).isEmpty();
  }
}
