package dev.skep.admission.stack;

import static dev.skep.admission.AdmissionFixture.inStack;
import static dev.skep.admission.AdmissionFixture.services;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectChange;
import dev.skep.admission.diff.FieldChange;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.admission.service.ServiceAdmission;
import dev.skep.api.Bytes;
import dev.skep.api.intent.DesiredPayload;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Endpoint;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.Kind;
import dev.skep.api.value.Protocol;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests the diff of a stack apply: which fields change, whether tasks are replaced, and which
 * operation last set each field.
 */
class StackDiffTest {
  private static final ServiceSpec WEB = inStack("shop_web", 2);

  private static AdmissionFixture applied(ServiceSpec... specs) {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.apply(services(specs));
    return fixture;
  }

  private static ObjectChange change(AdmittedRequest admitted, String name) {
    return admitted.changes().stream()
        .filter(change -> change.name().equals(name))
        .findFirst()
        .orElseThrow();
  }

  private static ServiceSpec container(UnaryOperator<ContainerSpec> change) {
    return AdmissionFixture.withContainer(WEB, change.apply(WEB.task().container()));
  }

  private static ServiceSpec published(PublishMode mode) {
    return new ServiceSpec(
        WEB.name(),
        WEB.labels(),
        WEB.task(),
        WEB.mode(),
        WEB.update(),
        WEB.rollback(),
        new Endpoint(
            Endpoint.ResolutionMode.VIP, List.of(new PublishedPort(Protocol.TCP, 80, 8080, mode))),
        List.of());
  }

  private static ServiceSpec forced() {
    TaskSpec task = WEB.task();
    return WEB.withTask(
        new TaskSpec(
            task.container(),
            task.resources(),
            task.restart(),
            task.placement(),
            task.networks(),
            task.forceUpdate() + 1,
            IsolationPolicy.keep()));
  }

  @Test
  void reportsLabelWithEmptyValue() {
    Map<String, String> labels = new HashMap<>(WEB.labels());
    labels.put("public", "");
    AdmittedRequest admitted = applied(WEB).apply(services(WEB.withLabels(labels)));
    assertThat(change(admitted, "shop_web").fields())
        .containsExactly(new FieldChange("deploy.labels.public", "", "\"\"", ""));
  }

  static Stream<Arguments> changes() {
    UpdatePolicy defaults = UpdatePolicy.defaults();
    UpdatePolicy faster =
        new UpdatePolicy(
            2,
            defaults.delay(),
            defaults.onFailure(),
            defaults.monitor(),
            defaults.maxFailureRatio(),
            defaults.order());
    ServiceSpec updated =
        new ServiceSpec(
            WEB.name(),
            WEB.labels(),
            WEB.task(),
            WEB.mode(),
            faster,
            WEB.rollback(),
            WEB.endpoint(),
            List.of());
    return Stream.of(
        Arguments.of(inStack("shop_web", 5), false, "deploy.replicas: 2 → 5"),
        Arguments.of(
            AdmissionFixture.withLabels(
                WEB, Map.of("team", "x", "com.docker.stack.namespace", "shop")),
            false,
            "deploy.labels.team"),
        Arguments.of(updated, false, "deploy.update_config.parallelism: 1 → 2"),
        Arguments.of(
            published(PublishMode.INGRESS), true, "ports[8080:80/tcp]: (not set) → ingress"),
        Arguments.of(published(PublishMode.HOST), true, "ports[8080:80/tcp]: (not set) → host"),
        Arguments.of(forced(), true, "force_update: 0 → 1"),
        Arguments.of(
            container(c -> c.toBuilder().env(List.of("A=b")).build()), true, "environment.A"),
        Arguments.of(container(c -> c.toBuilder().user("nobody").build()), true, "user"));
  }

  @ParameterizedTest(name = "{2}")
  @MethodSource("changes")
  void reportsChangedFieldAndWhetherTasksAreReplaced(
      ServiceSpec desired, boolean replacesTasks, String field) {
    ObjectChange change = change(applied(WEB).apply(services(desired)), "shop_web");
    assertThat(change.action()).isEqualTo(ObjectChange.Action.UPDATED);
    assertThat(change.rolls()).isEqualTo(replacesTasks);
    assertThat(change.fields()).extracting(FieldChange::summary).containsExactly(field);
  }

  @Test
  void listsOnlyNonDefaultFieldsOfNewService() {
    AdmittedRequest admitted = AdmissionFixture.empty().apply(services(WEB));
    assertThat(change(admitted, "shop_web").fields())
        .extracting(FieldChange::summary)
        .contains("deploy.replicas: (not set) → 2")
        .anyMatch(field -> field.startsWith("image: (not set) → "))
        .noneMatch(field -> field.contains("update_config"));
  }

  @Test
  void unchangedServiceHasNoFieldChanges() {
    assertThat(change(applied(WEB).apply(services(WEB)), "shop_web").fields()).isEmpty();
  }

  @Test
  void attributesReplicaDriftToScaleCommand() {
    AdmissionFixture fixture = applied(WEB);
    fixture.request((state, request) -> ServiceAdmission.scale(state, request, "shop_web", 4));
    fixture.request((state, request) -> ServiceAdmission.scale(state, request, "shop_web", 5));
    assertThat(change(fixture.evaluateApply(services(WEB)), "shop_web").fields())
        .containsExactly(new FieldChange("deploy.replicas", "5", "2", "scale"));
    assertThat(
            change(
                    fixture.evaluateApply(
                        services(container(c -> c.toBuilder().user("u").build()))),
                    "shop_web")
                .fields())
        .containsExactlyInAnyOrder(
            new FieldChange("deploy.replicas", "5", "2", "scale"),
            new FieldChange("user", "", "u", ""));
  }

  @Test
  void applyClearsManualChangeAttribution() {
    AdmissionFixture fixture = applied(WEB);
    fixture.request((state, request) -> ServiceAdmission.scale(state, request, "shop_web", 5));
    fixture.apply(services(inStack("shop_web", 5)));
    assertThat(fixture.apply(services(inStack("shop_web", 5))).changesNothing()).isTrue();
    assertThat(change(fixture.apply(services(WEB)), "shop_web").fields())
        .containsExactly(new FieldChange("deploy.replicas", "5", "2", ""));
  }

  @Test
  void attributionIgnoresUnrelatedEventInSameCommit() {
    AdmissionFixture fixture = applied(WEB);
    AdmittedRequest scaled =
        fixture.evaluate((state, request) -> ServiceAdmission.scale(state, request, "shop_web", 5));
    List<Mutation> commit = new ArrayList<>();
    commit.add(
        new Mutation.EmitEvent(
            Event.of(
                "restart",
                Kind.SERVICE,
                fixture.service("shop_web").id(),
                "shop_web",
                EventReason.TASK_REPLACED,
                "slot 1")));
    commit.addAll(scaled.transaction().mutations());
    fixture.and(commit);
    assertThat(change(fixture.evaluateApply(services(WEB)), "shop_web").fields())
        .extracting(FieldChange::setBy)
        .containsExactly("scale");
  }

  @Test
  void reportsChangeAsManualWhenEventIsMissing() {
    AdmissionFixture fixture = applied(WEB);
    AdmittedRequest scaled =
        fixture.evaluate((state, request) -> ServiceAdmission.scale(state, request, "shop_web", 5));
    fixture.and(
        scaled.transaction().mutations().stream()
            .filter(mutation -> !(mutation instanceof Mutation.EmitEvent))
            .toList());
    assertThat(change(fixture.evaluateApply(services(WEB)), "shop_web").fields())
        .extracting(FieldChange::setBy)
        .containsExactly(FieldChange.MANUAL);
  }

  @Test
  void secretChangeUpdatesOnlyItsConsumersAndShowsOnlyDigests() {
    FileReference file = new FileReference("shop_key", null, "", "key", "0", "0", 0444, "");
    ServiceSpec reader =
        AdmissionFixture.withContainer(
            WEB, ContainerSpec.of("web:1").secrets(List.of(file)).build());
    DesiredStack desired =
        AdmissionFixture.stack(
            List.of(reader, inStack("shop_db", 1)),
            List.of(),
            List.of(
                new DesiredPayload("shop_key", AdmissionFixture.stackLabels(), false, Bytes.EMPTY)),
            List.of());
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.apply(desired, new StagedPayloads(Map.of("shop_key", fixture.stage("a")), Map.of()));
    AdmittedRequest again =
        fixture.apply(
            desired, new StagedPayloads(Map.of("shop_key", fixture.stage("b")), Map.of()));
    assertThat(change(again, "shop_key").fields())
        .containsExactly(
            new FieldChange("content", "digest digest of a", "digest digest of b", ""));
    ObjectChange web = change(again, "shop_web");
    assertThat(web.rolls()).isTrue();
    assertThat(web.fields())
        .extracting(FieldChange::path)
        .containsExactly("secrets[shop_key].content");
    assertThat(change(again, "shop_db").action()).isEqualTo(ObjectChange.Action.UNCHANGED);
  }
}
