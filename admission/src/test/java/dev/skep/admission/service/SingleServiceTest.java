package dev.skep.admission.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.payload.NewPayload;
import dev.skep.admission.payload.PayloadAdmission;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.TaskSpec.NetworkAttachment;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Kind;
import dev.skep.api.value.Protocol;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/**
 * Tests creating and updating standalone services according to Swarm's rules (sections 9 and 13).
 */
class SingleServiceTest {
  private static AdmissionFixture.Operation create(ServiceSpec spec) {
    return (state, request) -> ServiceAdmission.create(state, request, spec);
  }

  private static AdmissionFixture.Operation update(String service, ServiceEdit edit) {
    return (state, request) -> ServiceAdmission.update(state, request, service, edit);
  }

  private static AdmissionFixture web() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.request(create(Samples.spec("web", 2)));
    return fixture;
  }

  private static ServiceEdit image(String image) {
    return spec ->
        AdmissionFixture.withContainer(
            spec, spec.task().container().toBuilder().image(image).build());
  }

  private static ServiceSpec withSecret(ServiceSpec spec, String name) {
    FileReference file = new FileReference(name, null, "", name, "0", "0", 0444, "");
    ContainerSpec container = spec.task().container();
    return AdmissionFixture.withContainer(
        spec, container.toBuilder().secrets(List.of(file)).build());
  }

  private static AdmissionFixture.Operation secret(
      AdmissionFixture fixture, String name, String content) {
    NewPayload desired = new NewPayload(Kind.SECRET, name, Map.of(), "", fixture.stage(content));
    return (state, request) -> PayloadAdmission.create(state, request, desired);
  }

  @Test
  void creationEventRecordsCallerAndImage() {
    AdmissionFixture fixture = web();
    assertThat(fixture.spec("web")).isEqualTo(Samples.spec("web", 2));
    assertThat(fixture.lastEvent().reason()).isEqualTo("ServiceCreated");
    assertThat(fixture.lastEvent().message()).startsWith("root@test: created with image ");
  }

  @Test
  void rejectsDuplicateServiceName() {
    assertThat(web().rejection(create(Samples.spec("web", 1))))
        .isEqualTo(
            new Rejection.AlreadyExists(
                "name conflicts with an existing object: service web already exists"));
  }

  @Test
  void generatesUniqueNameForUnnamedService() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    Request request = fixture.nextRequest();
    ServiceSpec unnamed = Samples.spec("web", 1).withName("");
    AdmittedRequest first = ServiceAdmission.create(fixture.state(), request, unnamed);
    String name = first.changes().getFirst().name();
    assertThat(name).matches("[a-z]+_[a-z]+");
    fixture.request(create(Samples.spec(name, 1)));
    AdmittedRequest second = ServiceAdmission.create(fixture.state(), request, unnamed);
    assertThat(second.changes().getFirst().name()).isEqualTo(name + "1");
  }

  @Test
  void updateCreatesRevisionAndDescribesChangeInEvent() {
    AdmissionFixture fixture = web();
    Service before = fixture.service("web");
    AdmittedRequest admitted = fixture.request(update("web", image("web:2")));
    assertThat(admitted.changes().getFirst().rolls()).isTrue();
    assertThat(fixture.service("web").previousRevision()).isEqualTo(before.revision());
    assertThat(fixture.lastEvent().reason()).isEqualTo("ServiceUpdated");
    assertThat(fixture.lastEvent().message()).contains("changed image from web:1 to web:2");
  }

  @Test
  void labelChangeDoesNotReplaceTasks() {
    AdmissionFixture fixture = web();
    AdmittedRequest admitted =
        fixture.request(update("web", spec -> spec.withLabels(Map.of("a", "b"))));
    assertThat(admitted.changes().getFirst().rolls()).isFalse();
    assertThat(fixture.service("web").meta().labels()).containsEntry("a", "b");
  }

  @Test
  void updateWithIdenticalSpecChangesNothing() {
    assertThat(web().request(update("web", spec -> spec)).changesNothing()).isTrue();
  }

  @Test
  void rejectsNameOrModeChange() {
    assertThat(web().rejection(update("web", spec -> spec.withName("other"))))
        .isEqualTo(new Rejection.Unsupported("renaming services is not supported"));
    assertThat(web().rejection(update("web", spec -> spec.withMode(new Mode.Global()))))
        .isEqualTo(new Rejection.Unsupported("service mode change is not allowed"));
  }

  @Test
  void updateWithIdenticalSpecResumesPausedUpdate() {
    AdmissionFixture fixture = web();
    fixture.request(update("web", image("web:2")));
    Service service = fixture.service("web");
    UpdateStatus paused =
        UpdateStatus.updating(service.revision(), Instant.EPOCH, 2)
            .paused(ReasonCode.TASK_FAILED.of(Samples.id("t"), ""));
    fixture.and(List.of(new Mutation.ReportUpdate(service.id(), paused)));
    Service before = fixture.service("web");
    fixture.request(update("web", spec -> spec));
    assertThat(fixture.service("web").update()).isNull();
    assertThat(fixture.service("web").previousRevision()).isEqualTo(before.previousRevision());
    assertThat(fixture.spec("web").task().container().image()).isEqualTo("web:2");
    assertThat(fixture.lastEvent().reason()).isEqualTo("UpdateResumed");
  }

  @Test
  void resolvesSecretNameToCurrentVersion() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.request(secret(fixture, "key", "a"));
    fixture.request(create(withSecret(Samples.spec("web", 1), "key")));
    FileReference file = fixture.spec("web").task().container().secrets().getFirst();
    assertThat(file.digest()).isEqualTo("digest of a");
    assertThat(file.object()).isEqualTo(fixture.state().idByName(Kind.SECRET, "key").orElseThrow());
  }

  @Test
  void errorNamesMissingSecretOrNetwork() {
    assertThat(
            AdmissionFixture.empty().rejection(create(withSecret(Samples.spec("web", 1), "key"))))
        .isEqualTo(
            new Rejection.Invalid(
                "secret not found: key", "To create a secret, run 'skep secret create key FILE'."));
    assertThat(web().rejection(update("web", spec -> withSecret(spec, "key"))))
        .isEqualTo(
            new Rejection.Invalid(
                "secret not found: key", "To create a secret, run 'skep secret create key FILE'."));
    ServiceSpec spec = Samples.spec("web", 1);
    NetworkAttachment front = new NetworkAttachment("front", List.of());
    assertThat(
            AdmissionFixture.empty()
                .rejection(create(spec.withTask(spec.task().withNetworks(List.of(front))))))
        .isEqualTo(new Rejection.NotFound("network front not found"));
  }

  @Test
  void rejectsIngressPortOfAnotherService() {
    PublishedPort port =
        new PublishedPort(Protocol.TCP, 80, 8080, PublishedPort.PublishMode.INGRESS);
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.request(create(Samples.spec("web", 1, port)));
    fixture.request(create(Samples.spec("other", 1)));
    String portInUse =
        "port '8080' is already in use by service 'web' ("
            + fixture.service("web").id()
            + ") as an ingress port";
    assertThat(fixture.rejection(create(Samples.spec("third", 1, port))))
        .isEqualTo(new Rejection.Invalid(portInUse));
    assertThat(
            fixture.rejection(
                update("other", spec -> spec.withEndpoint(fixture.spec("web").endpoint()))))
        .isEqualTo(new Rejection.Invalid(portInUse));
  }

  @Test
  void validatesSpecOnUpdate() {
    assertThat(web().rejection(update("web", spec -> spec.withMode(new Mode.Replicated(-1)))))
        .isEqualTo(new Rejection.Invalid("Number of replicas must be non-negative"));
    ContainerSpec.HealthCheck tooFrequent =
        new ContainerSpec.HealthCheck(List.of(), Duration.ofNanos(1), null, null, null, 0);
    assertThat(
            web()
                .rejection(
                    update(
                        "web",
                        spec ->
                            AdmissionFixture.withContainer(
                                spec,
                                spec.task().container().toBuilder()
                                    .healthCheck(tooFrequent)
                                    .build()))))
        .isEqualTo(
            new Rejection.Invalid(
                "ContainerSpec: Interval in HealthConfig cannot be less than 1ms"));
  }

  @Test
  void rejectsRemovalOfSecretInUseAndListsServices() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.request(secret(fixture, "key", "a"));
    fixture.request(create(withSecret(Samples.spec("web", 1), "key")));
    AdmissionFixture.Operation remove =
        (state, request) -> PayloadAdmission.remove(state, request, Kind.SECRET, "key");
    assertThat(fixture.rejection(remove))
        .isEqualTo(new Rejection.Invalid("secret 'key' is in use by the following service: web"));
    fixture.request(create(withSecret(Samples.spec("also", 1), "key")));
    assertThat(fixture.rejection(remove))
        .isEqualTo(
            new Rejection.Invalid("secret 'key' is in use by the following services: also, web"));
    fixture.request(
        update("web", spec -> AdmissionFixture.withContainer(spec, withoutSecrets(spec))));
    fixture.request(
        update("also", spec -> AdmissionFixture.withContainer(spec, withoutSecrets(spec))));
    assertThat(fixture.rejection(remove))
        .isInstanceOfSatisfying(
            Rejection.FailedPrecondition.class,
            rejection ->
                assertThat(rejection.message()).contains("is needed to roll back service"));
  }

  private static ContainerSpec withoutSecrets(ServiceSpec spec) {
    return spec.task().container().toBuilder().secrets(List.of()).build();
  }

  @Test
  void removesUnusedSecret() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.request(secret(fixture, "key", "a"));
    fixture.request(
        (state, request) -> PayloadAdmission.remove(state, request, Kind.SECRET, "key"));
    assertThat(fixture.state().idByName(Kind.SECRET, "key")).isEmpty();
    assertThat(Objects.requireNonNull(fixture.lastEvent()).reason()).isEqualTo("SecretRemoved");
  }
}
