package dev.skep.admission.stack;

import static dev.skep.admission.AdmissionFixture.STACK;
import static dev.skep.admission.AdmissionFixture.inStack;
import static dev.skep.admission.AdmissionFixture.stackLabels;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.admission.service.ServiceAdmission;
import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.intent.DesiredNetwork;
import dev.skep.api.intent.DesiredPayload;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.Network;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.store.Store;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.value.RegistryLogin;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that removed stacks are retained, restored and purged. */
class StackRestoreTest {
  private static final String KEY = "shop_key";
  private static final AdmissionFixture.Operation REMOVE =
      (state, request) -> StackAdmission.remove(state, request, STACK);
  private static final AdmissionFixture.Operation PURGE =
      (state, request) -> StackAdmission.purge(state, request, STACK);
  private static final AdmissionFixture.Operation RESTORE =
      (state, request) -> StackAdmission.rollback(state, request, STACK, OptionalLong.empty());
  private static final Rejection NOT_RESTORABLE =
      new Rejection.NotFound(
          "stack shop does not exist and cannot be restored; run 'skep stack ls' or 'skep stack ls --removed' to list the stacks");
  private static final Rejection NOT_FOUND = new Rejection.NotFound("Nothing found in stack: shop");

  private final AdmissionFixture fixture = AdmissionFixture.empty();
  private PayloadVersion first;

  @BeforeEach
  void deploy() {
    first = fixture.stage("first");
    apply(first);
  }

  private void apply(PayloadVersion content) {
    List<FileReference> files = List.of(new FileReference(KEY, null, "", KEY, "0", "0", 0444, ""));
    ServiceSpec web =
        AdmissionFixture.withContainer(
            SpecModifier.networks("shop_net").apply(inStack("shop_web", 1)),
            ContainerSpec.of("web:1").secrets(files).configs(files).build());
    Network.Spec overlay = new Network.Spec("overlay", false, false, false, Map.of(), List.of());
    List<DesiredPayload> payloads =
        List.of(new DesiredPayload(KEY, stackLabels(), false, Bytes.EMPTY));
    fixture.apply(
        AdmissionFixture.stack(
            List.of(web, inStack("shop_db", 1)),
            List.of(new DesiredNetwork("shop_net", stackLabels(), false, overlay)),
            payloads,
            payloads),
        new StagedPayloads(Map.of(KEY, content), Map.of(KEY, content)));
  }

  /** Deletes the stack's objects, as the controllers do after a removal. */
  private void collectGarbage() {
    fixture.and(
        Stream.of(
                Kind.SERVICE,
                Kind.SERVICE_REVISION,
                Kind.NETWORK,
                Kind.SECRET,
                Kind.CONFIG,
                Kind.STACK)
            .flatMap(fixture.state()::resources)
            .<Mutation>map(resource -> new Mutation.Delete(resource.kind(), resource.id()))
            .toList());
  }

  private void removeWithDocker(String service) {
    fixture.request((state, request) -> StackAdmission.removeService(state, request, service));
  }

  private String secretDigest() {
    return fixture.spec("shop_web").task().container().secrets().getFirst().digest();
  }

  @Test
  void restoresDeletedStackWithItsObjectsCredentialsAndManualChanges() {
    RegistryLogin login = new RegistryLogin("docker.io/library/web", fixture.stage("login"));
    fixture.and(List.of(new Mutation.Put(fixture.service("shop_web").withLogins(List.of(login)))));
    fixture.request((state, request) -> ServiceAdmission.scale(state, request, "shop_db", 4));
    fixture.request(REMOVE);
    collectGarbage();

    assertThat(AdmissionFixture.describeChanges(fixture.request(RESTORE)))
        .containsExactly(
            "network shop_net created",
            "secret shop_key created",
            "config shop_key created",
            "service shop_db created",
            "service shop_web created",
            "stack shop created");
    assertThat(secretDigest()).isEqualTo(first.digest());
    assertThat(fixture.spec("shop_db").replicas()).hasValue(4);
    assertThat(fixture.service("shop_web").contents()).containsExactly(login.credentials());
    assertThat(fixture.stack().manifest()).isEqualTo("the manifest");
    assertThat(fixture.state().count(Kind.REMOVED_STACK)).isZero();
  }

  @Test
  void restoresStackWhileItsRemovalIsInProgress() {
    ServiceSpec web = fixture.spec("shop_web");
    fixture.request(REMOVE);
    fixture.request(RESTORE);

    assertThat(fixture.stack().isRemoving()).isFalse();
    assertThat(fixture.spec("shop_web")).isEqualTo(web);
  }

  @Test
  void restoresTheSecretVersionThatTheServiceUsed() {
    apply(fixture.stage("second"));
    fixture.request((state, request) -> ServiceAdmission.rollback(state, request, "shop_web"));
    fixture.request(REMOVE);
    collectGarbage();
    fixture.request(RESTORE);

    assertThat(secretDigest()).isEqualTo(first.digest());
  }

  @Test
  void restoresStackThatTheDockerCliRemovedOneServiceAtATime() {
    Id db = fixture.service("shop_db").id();
    removeWithDocker("shop_db");
    fixture.and(List.of(new Mutation.Delete(Kind.SERVICE, db)));
    assertThat(fixture.rejection(RESTORE).message()).contains("no earlier revision");
    removeWithDocker("shop_web");
    collectGarbage();
    fixture.request(RESTORE);

    assertThat(fixture.state().activeServices()).hasSize(2);
    assertThat(secretDigest()).isEqualTo(first.digest());
  }

  @Test
  void stackFromTheDockerApiIsRestoredWithoutStackObject() {
    fixture.and(List.of(new Mutation.Delete(Kind.STACK, fixture.stack().id())));
    fixture.request(REMOVE);
    fixture.request(RESTORE);

    assertThat(fixture.state().activeServices()).hasSize(2);
    assertThat(fixture.state().count(Kind.STACK)).isZero();
  }

  @Test
  void reusingTheNameDiscardsTheCopy() {
    fixture.request(REMOVE);
    collectGarbage();
    fixture.apply(AdmissionFixture.services(inStack("shop_new", 1)));

    assertThat(fixture.state().count(Kind.REMOVED_STACK)).isZero();
  }

  @Test
  void purgeRemovesStackWithoutCopy() {
    fixture.request(PURGE);

    assertThat(fixture.stack().isRemoving()).isTrue();
    assertThat(fixture.rejection(RESTORE)).isEqualTo(NOT_RESTORABLE);
  }

  @Test
  void purgeDiscardsTheCopyOfRemovedStack() {
    fixture.request(REMOVE);
    fixture.request(PURGE);

    assertThat(fixture.rejection(RESTORE)).isEqualTo(NOT_RESTORABLE);
    assertThat(fixture.rejection(PURGE)).isEqualTo(NOT_FOUND);
  }

  @Test
  void removedStackHasNoEarlierRevisions() {
    fixture.request(REMOVE);

    assertThat(
            fixture
                .rejection((state, request) ->
                    StackAdmission.rollback(state, request, STACK, OptionalLong.of(1)))
                .hint())
        .contains("without --to");
  }

  @Test
  void oversizedStackIsRemovedWithWarningAndNeverRetainedInPart() {
    String manifest = "x".repeat(Store.MAX_TRANSACTION_BYTES / 3);
    fixture.and(List.of(new Mutation.Put(fixture.stack().withManifest(manifest))));
    assertThat(fixture.evaluate(REMOVE).warnings().getFirst().message())
        .startsWith("stack shop cannot be restored");

    removeWithDocker("shop_db");
    fixture.and(List.of(new Mutation.Delete(Kind.STACK, fixture.stack().id())));
    removeWithDocker("shop_web");
    assertThat(fixture.rejection(RESTORE)).isEqualTo(NOT_RESTORABLE);
  }
}
