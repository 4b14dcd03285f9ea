package dev.skep.admission.stack;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.api.Bytes;
import dev.skep.api.intent.DesiredPayload;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.Config;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Secret;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests a stack's secrets and configs, and which of their versions its services use. */
class StackPayloadsTest {
  private static final String PASSWORD = "shop_password";

  private static DesiredPayload owned(String name) {
    return new DesiredPayload(name, AdmissionFixture.stackLabels(), false, Bytes.EMPTY);
  }

  private static DesiredPayload external(String name) {
    return new DesiredPayload(name, Map.of(), true, Bytes.EMPTY);
  }

  private static FileReference file(String name, String target) {
    return new FileReference(name, null, "", target, "0", "0", 0444, "");
  }

  private static ServiceSpec readingSecrets(String... names) {
    List<FileReference> files = Stream.of(names).map(name -> file(name, name)).toList();
    return AdmissionFixture.withContainer(
        AdmissionFixture.inStack("shop_web", 1), ContainerSpec.of("web:1").secrets(files).build());
  }

  private static ServiceSpec readingConfig(String name) {
    return AdmissionFixture.withContainer(
        AdmissionFixture.inStack("shop_web", 1),
        ContainerSpec.of("web:1").configs(List.of(file(name, "/etc/" + name))).build());
  }

  /** Returns a stack with one secret and one service that uses it. */
  private static DesiredStack withPassword() {
    return AdmissionFixture.stack(
        List.of(readingSecrets(PASSWORD)), List.of(), List.of(owned(PASSWORD)), List.of());
  }

  private static StagedPayloads password(PayloadVersion version) {
    return new StagedPayloads(Map.of(PASSWORD, version), Map.of());
  }

  private static Secret secret(AdmissionFixture fixture, String name) {
    return fixture
        .state()
        .idByName(Kind.SECRET, name)
        .flatMap(fixture.state()::secret)
        .orElseThrow();
  }

  private static List<String> digests(AdmissionFixture fixture) {
    return secret(fixture, PASSWORD).versions().stream().map(PayloadVersion::digest).toList();
  }

  /** Returns the service's reference to its secret, which identifies the version in use. */
  private static FileReference reference(AdmissionFixture fixture) {
    return fixture.spec("shop_web").task().container().secrets().getFirst();
  }

  private static AdmissionFixture externalSecret(String name) {
    AdmissionFixture fixture = AdmissionFixture.empty();
    PayloadVersion version = fixture.stage("a");
    return fixture.and(
        List.of(
            new Mutation.Put(
                new Secret(Metadata.of(Samples.id(name), name, Map.of()), List.of(version), ""))));
  }

  @Test
  void stagingBlobEmitsNoEvent() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    PayloadVersion version = fixture.stage("a");
    assertThat(fixture.state().resource(Kind.BLOB, version.blob())).isPresent();
    assertThat(fixture.state().events()).isEmpty();
  }

  @Test
  void createsSecretAndPinsServiceToItsVersion() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    PayloadVersion version = fixture.stage("a");
    assertThat(AdmissionFixture.describeChanges(fixture.apply(withPassword(), password(version))))
        .contains("secret shop_password created");
    assertThat(secret(fixture, PASSWORD).versions()).containsExactly(version);
    assertThat(reference(fixture).object()).isEqualTo(secret(fixture, PASSWORD).id());
    assertThat(reference(fixture).digest()).isEqualTo(version.digest());
  }

  @Test
  void reapplyingSameContentChangesNothing() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    PayloadVersion version = fixture.stage("a");
    fixture.apply(withPassword(), password(version));
    PayloadVersion again = fixture.stage("a");
    assertThat(again.blob()).isNotEqualTo(version.blob());
    assertThat(fixture.apply(withPassword(), password(again)).changesNothing()).isTrue();
    assertThat(fixture.apply(withPassword(), password(version)).changesNothing()).isTrue();
  }

  @Test
  void changedContentCreatesVersionAndUpdatesService() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.apply(withPassword(), password(fixture.stage("a")));
    AdmittedRequest admitted = fixture.apply(withPassword(), password(fixture.stage("b")));
    assertThat(AdmissionFixture.describeChanges(admitted))
        .contains("secret shop_password updated", "service shop_web updated");
    assertThat(digests(fixture)).containsExactly("digest of a", "digest of b");
    assertThat(reference(fixture).digest()).isEqualTo("digest of b");
    assertThat(fixture.service("shop_web").number()).isEqualTo(2);
  }

  @Test
  void changingUnusedSecretCreatesStackRevision() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    DesiredStack unused =
        AdmissionFixture.stack(List.of(), List.of(), List.of(owned(PASSWORD)), List.of());
    fixture.apply(unused, password(fixture.stage("a")));
    fixture.apply(unused, password(fixture.stage("b")));
    assertThat(digests(fixture)).containsExactly("digest of a", "digest of b");
    assertThat(fixture.stack().revisions())
        .extracting(revision -> revision.secrets().getFirst().digest())
        .containsExactly("digest of a", "digest of b");
  }

  @Test
  void revertingToEarlierContentReusesItsBlob() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    PayloadVersion first = fixture.stage("a");
    fixture.apply(withPassword(), password(first));
    fixture.apply(withPassword(), password(fixture.stage("b")));
    fixture.apply(withPassword(), password(fixture.stage("a")));
    assertThat(digests(fixture)).containsExactly("digest of b", "digest of a");
    assertThat(secret(fixture, PASSWORD).versions().getLast()).isEqualTo(first);
    assertThat(reference(fixture).digest()).isEqualTo("digest of a");
  }

  @Test
  void configsAreVersionedLikeSecrets() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    DesiredStack desired =
        AdmissionFixture.stack(
            List.of(readingConfig("shop_conf")), List.of(), List.of(), List.of(owned("shop_conf")));
    for (String content : List.of("a", "b")) {
      fixture.apply(
          desired, new StagedPayloads(Map.of(), Map.of("shop_conf", fixture.stage(content))));
    }
    Config config = (Config) fixture.state().resources(Kind.CONFIG).findFirst().orElseThrow();
    assertThat(config.versions()).hasSize(2);
    assertThat(fixture.spec("shop_web").task().container().configs())
        .singleElement()
        .isEqualTo(file("shop_conf", "/etc/shop_conf").resolved(config.id(), "digest of b"));
  }

  @Test
  void rejectsContentThatWasNotStaged() {
    assertThat(AdmissionFixture.empty().applyRejection(withPassword()))
        .isEqualTo(new Rejection.Invalid("secret shop_password: its content was not staged"));
  }

  @Test
  void rejectsNewEmptyContent() {
    Rejection empty =
        new Rejection.Invalid(
            "secret shop_password: the content is empty; a secret must contain at least one byte");
    AdmissionFixture fixture = AdmissionFixture.empty();
    assertThat(
            fixture.rejection(
                AdmissionFixture.applyOperation(withPassword(), password(fixture.stage("")))))
        .isEqualTo(empty);
    fixture.apply(withPassword(), password(fixture.stage("a")));
    assertThat(
            fixture.rejection(
                AdmissionFixture.applyOperation(withPassword(), password(fixture.stage("")))))
        .isEqualTo(empty);
  }

  @Test
  void existingEmptyContentCanBeReappliedAndRestored() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    PayloadVersion empty = fixture.stage("");
    fixture.apply(withPassword(), password(new PayloadVersion(empty.digest(), empty.blob(), 1)));
    Secret created = secret(fixture, PASSWORD);
    fixture = fixture.and(List.of(new Mutation.Put(created.withVersions(List.of(empty)))));
    assertThat(fixture.apply(withPassword(), password(fixture.stage(""))).changesNothing())
        .isTrue();
    fixture.converge();
    fixture.apply(withPassword(), password(fixture.stage("a")));
    fixture.request(
        (state, request) -> StackAdmission.rollback(state, request, "shop", OptionalLong.empty()));
    assertThat(secret(fixture, PASSWORD).versions().getLast()).isEqualTo(empty);
  }

  @Test
  void rejectsCommitWhenBlobWasGarbageCollected() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    PayloadVersion collected = new PayloadVersion("digest of a", Samples.id("no blob"), 1);
    AdmittedRequest admitted =
        fixture.evaluate(AdmissionFixture.applyOperation(withPassword(), password(collected)));
    assertThat(fixture.commit(admitted.transaction()))
        .isInstanceOf(TransactionOutcome.Rejected.class);
    assertThat(fixture.state().serviceByName("shop_web")).isEmpty();
  }

  @Test
  void rejectsNameOfSecretOutsideStack() {
    AdmissionFixture fixture = externalSecret(PASSWORD);
    StagedPayloads staged = password(fixture.stage("b"));
    assertThat(fixture.rejection(AdmissionFixture.applyOperation(withPassword(), staged)))
        .isEqualTo(
            new Rejection.AlreadyExists(
                "name conflicts with an existing object: secret shop_password already exists"));
  }

  @Test
  void rejectsInvalidSecretName() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    DesiredStack desired =
        AdmissionFixture.stack(List.of(), List.of(), List.of(owned("pass word")), List.of());
    assertThat(fixture.applyRejection(desired))
        .isInstanceOfSatisfying(
            Rejection.Invalid.class,
            rejection ->
                assertThat(rejection.message())
                    .startsWith("secret name 'pass word' may contain only"));
  }

  @Test
  void externalSecretMustExistAndResolvesToCurrentVersion() {
    DesiredStack desired =
        AdmissionFixture.stack(
            List.of(readingSecrets("shared")), List.of(), List.of(external("shared")), List.of());
    assertThat(AdmissionFixture.empty().applyRejection(desired))
        .isEqualTo(
            new Rejection.Invalid(
                "secret not found: shared",
                "To create a secret, run 'skep secret create shared FILE'."));
    AdmissionFixture fixture = externalSecret("shared");
    fixture.apply(desired);
    assertThat(reference(fixture).object()).isEqualTo(Samples.id("shared"));
    assertThat(reference(fixture).digest()).isEqualTo("digest of a");
  }

  @Test
  void conflictsWhenExternalSecretChangedAfterAdmission() {
    AdmissionFixture fixture = externalSecret("shared");
    AdmittedRequest stale =
        fixture.evaluateApply(AdmissionFixture.services(readingSecrets("shared")));
    Secret changed = new Secret(secret(fixture, "shared").meta(), List.of(fixture.stage("b")), "");
    fixture.and(List.of(new Mutation.Put(changed)));
    assertThat(fixture.commit(stale.transaction()))
        .isInstanceOf(TransactionOutcome.Conflicted.class);
  }

  @Test
  void errorListsAllMissingSecretsAndConfigs() {
    assertThat(
            AdmissionFixture.empty().applyRejection(AdmissionFixture.services(readingSecrets("a"))))
        .isEqualTo(
            new Rejection.Invalid(
                "secret not found: a", "To create a secret, run 'skep secret create a FILE'."));
    assertThat(
            AdmissionFixture.empty()
                .applyRejection(AdmissionFixture.services(readingSecrets("a", "b"))))
        .isEqualTo(
            new Rejection.Invalid(
                "secrets not found: a, b", "To create a secret, run 'skep secret create a FILE'."));
    assertThat(
            AdmissionFixture.empty().applyRejection(AdmissionFixture.services(readingConfig("c"))))
        .isEqualTo(
            new Rejection.Invalid(
                "config not found: c", "To create a config, run 'skep config create c FILE'."));
  }
}
