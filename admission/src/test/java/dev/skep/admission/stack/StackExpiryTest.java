package dev.skep.admission.stack;

import static dev.skep.admission.AdmissionFixture.STACK;
import static dev.skep.admission.AdmissionFixture.applyOperation;
import static dev.skep.admission.AdmissionFixture.inStack;
import static dev.skep.admission.AdmissionFixture.services;
import static dev.skep.admission.AdmissionFixture.stackLabels;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.AdmissionFixture.Operation;
import dev.skep.admission.access.AccessReview;
import dev.skep.admission.applyset.ApplyOptions;
import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.node.NewNode;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.admission.restore.RestoreAdmission;
import dev.skep.admission.service.ServiceAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Access;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.StackExpiry;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.state.Backup;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.Kind;
import dev.skep.api.volume.OwnedVolumes;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Tests the lifetime of a stack, and which of its volumes await deletion after its end. */
class StackExpiryTest {
  private static final Duration TTL = Duration.ofDays(3);
  private static final ApplyOptions EXPIRING = ApplyOptions.defaults().withTtl(TTL);
  private static final String VOLUME = "shop_data";
  private static final Mount DATA =
      Mount.of(Mount.Type.VOLUME, VOLUME, "/data", false).withVolumeLabels(stackLabels());
  private static final Node NODE = Samples.node("n1");
  private static final Operation REMOVE =
      (state, request) -> StackAdmission.remove(state, request, STACK);
  private static final Operation ROLL_BACK =
      (state, request) -> StackAdmission.rollback(state, request, STACK, OptionalLong.empty());

  private final AdmissionFixture fixture =
      AdmissionFixture.with(new Mutation.Put(Samples.cluster()), new Mutation.Put(NODE));

  private static ServiceSpec db(Mount mount) {
    return SpecModifier.mount(mount).apply(inStack("shop_db", 1));
  }

  private static Operation apply(Mount mount, ApplyOptions options) {
    return applyOperation(services(db(mount)), StagedPayloads.none(), options);
  }

  private StackExpiry expiry() {
    return Optional.ofNullable(fixture.stack().expiry()).orElseThrow();
  }

  private void report(VolumeInventory volumes) {
    fixture.and(
        List.of(new Mutation.DescribeNode(NODE.id(), NODE.description().withVolumes(volumes))));
  }

  /** Deploys the expiring stack, whose node then reports the volume. Returns the owner ID. */
  private Id deploy() {
    fixture.request(apply(DATA, EXPIRING));
    Id owner = expiry().owner();
    report(VolumeInventory.of(List.of(VOLUME), List.of()).withOwners(Map.of(VOLUME, owner)));
    return owner;
  }

  private String awaitingDeletion() {
    return OwnedVolumes.names(OwnedVolumes.awaitingDeletion(fixture.state()));
  }

  private static String warnings(AdmittedRequest admitted) {
    return String.join("\n", admitted.warnings().stream().map(AdmissionWarning::message).toList());
  }

  @Test
  void eachApplyRenewsTheStackWithoutANewRevision() {
    Id owner = deploy();

    assertThat(warnings(fixture.request(apply(DATA, ApplyOptions.defaults()))))
        .contains("it expires 3d after this apply", "run 'skep stack rm shop'")
        .doesNotContain(VOLUME);
    assertThat(expiry()).isEqualTo(new StackExpiry(owner, TTL, fixture.state().time()));

    assertThat(warnings(fixture.request(apply(DATA, EXPIRING.withTtl(Duration.ofMinutes(90))))))
        .isEmpty();
    assertThat(expiry())
        .isEqualTo(new StackExpiry(owner, Duration.ofMinutes(90), fixture.state().time()));
    assertThat(fixture.lastEvent().message()).endsWith("expires in 90m");
    assertThat(fixture.stack().revisions()).hasSize(1);
  }

  @Test
  void rollbackRenewsTheStack() {
    Id owner = deploy();
    fixture.converge();
    fixture.request(apply(DATA.withReadOnly(true), EXPIRING));

    fixture.request(ROLL_BACK);

    assertThat(expiry()).isEqualTo(new StackExpiry(owner, TTL, fixture.state().time()));
  }

  @Test
  void onlyTheAssignedSpecHasTheOwnerLabel() {
    Id owner = deploy();
    ServiceSpec spec = fixture.spec("shop_db");

    assertThat(spec).isEqualTo(db(DATA));
    assertThat(OwnedVolumes.labeled(fixture.state(), spec).container().mounts())
        .allMatch(mount -> Volume.ownerIn(mount.volumeLabels()).equals(Optional.of(owner)));
    ServiceSpec external = db(DATA.withVolumeLabels(Map.of()));
    assertThat(OwnedVolumes.labeled(fixture.state(), external)).isEqualTo(external.task());
  }

  @Test
  void permanentStackCannotGetATtl() {
    fixture.request((state, request) -> ServiceAdmission.create(state, request, db(DATA)));
    assertThat(fixture.rejection(apply(DATA, EXPIRING)).message())
        .as("from the Docker API")
        .contains("is permanent");

    fixture.request(apply(DATA, ApplyOptions.defaults()));
    assertThat(fixture.rejection(apply(DATA, EXPIRING)).message()).contains("is permanent");
  }

  @Test
  void sharedVolumesAreRejectedInEveryApply() {
    Mount external = DATA.withVolumeLabels(Map.of());
    assertThat(fixture.rejection(apply(external, EXPIRING)).message()).contains("is external");
    assertThat(fixture.rejection(apply(DATA.withSource("data"), EXPIRING)).message())
        .contains("has a fixed name");
    assertThat(
            fixture
                .rejection(apply(DATA.withVolumeOptions(Map.of("device", "/srv")), EXPIRING))
                .message())
        .contains("driver options");
    assertThat(fixture.admits(apply(DATA.withSource("{{.Service.Name}}-{{.Task.Slot}}"), EXPIRING)))
        .isTrue();

    deploy();
    assertThat(fixture.rejection(apply(external, ApplyOptions.defaults())).message())
        .contains("is external");
  }

  /**
   * A permanent stack could otherwise mount such a volume unnoticed, and lose it to the cleanup.
   */
  @Test
  void volumeWhoseNameOnlyItsNodeKnowsIsNeverOwned() {
    Mount perNode = DATA.withSource(VOLUME + "-{{.Node.Hostname}}");
    assertThat(fixture.rejection(apply(perNode, EXPIRING)).message())
        .contains("depends on its node");

    deploy();
    ServiceSpec global =
        db(DATA.withSource(VOLUME + "-{{.Task.Slot}}")).withMode(new ServiceSpec.Mode.Global());
    assertThat(List.of(db(perNode), global))
        .allMatch(spec -> OwnedVolumes.labeled(fixture.state(), spec).equals(spec.task()));
  }

  @Test
  void ttlMustBeInRangeAndApplySetCannotManageTheStack() {
    ApplyOptions set = new ApplyOptions(Optional.of("prod"), true, List.of());
    assertThatThrownBy(() -> set.withTtl(TTL)).isInstanceOf(RejectedException.class);
    assertThatThrownBy(() -> EXPIRING.withTtl(Duration.ofSeconds(-1)))
        .isInstanceOf(RejectedException.class);
    assertThatThrownBy(() -> EXPIRING.withTtl(Duration.ofDays(366)))
        .isInstanceOf(RejectedException.class);

    deploy();
    assertThat(fixture.rejection(apply(DATA, set)).message())
        .contains("Git source cannot manage it");
  }

  @Test
  void deployerCanApplyAndRemoveItsExpiringStack() {
    Access deployer = Access.deployer(List.of("sh*"), Access.Grant.EXTERNAL_NETWORKS);

    for (Operation operation : List.of(apply(DATA, EXPIRING), REMOVE)) {
      fixture.request(
          (state, request) -> AccessReview.of(state, deployer, operation.apply(state, request)));
    }

    assertThat(fixture.state().count(Kind.VOLUME_CLEANUP)).isOne();
    Mount forged =
        DATA.withVolumeLabels(
            Map.of(Stack.NAMESPACE_LABEL, STACK, Volume.OWNER_LABEL, NODE.id().toString()));
    assertThat(
            fixture
                .rejection((state, request) ->
                    AccessReview.of(state, deployer, apply(forged, EXPIRING).apply(state, request)))
                .message())
        .contains("reserved volume label");
  }

  @Test
  void changeThroughTheDockerApiWarnsAboutTheExpiry() {
    deploy();

    assertThat(
            warnings(
                fixture.request((state, request) ->
                    ServiceAdmission.create(state, request, inStack("shop_web", 1)))))
        .contains("stack shop expires at");
  }

  @Test
  void nameIsFreeOnceTheVolumesOfTheRemovedStackAreDeleted() {
    Id owner = deploy();
    assertThat(awaitingDeletion()).isEmpty();

    assertThat(warnings(fixture.request(REMOVE))).endsWith(VOLUME);

    assertThat(awaitingDeletion()).isEqualTo(VOLUME);
    assertThat(List.of(apply(DATA, EXPIRING), apply(DATA, ApplyOptions.defaults()), ROLL_BACK))
        .allSatisfy(operation ->
            assertThat(fixture.rejection(operation).message()).contains("is not deleted yet"));

    report(VolumeInventory.EMPTY);
    assertThat(warnings(fixture.request(ROLL_BACK))).contains("expires again");
    assertThat(expiry().ttl()).isEqualTo(TTL);
    assertThat(expiry().owner()).isNotEqualTo(owner);
  }

  @Test
  void stackThatTakesTheNameOfAnEndedOneIsPermanent() {
    fixture.request(apply(DATA, EXPIRING));
    fixture.request(REMOVE);

    fixture.request(apply(DATA, ApplyOptions.defaults()));

    assertThat(fixture.stack().expiry()).isNull();
  }

  @Test
  void volumeOfAPermanentStackWithTheSameNameIsKept() {
    fixture.request(apply(DATA, ApplyOptions.defaults()));
    report(VolumeInventory.of(List.of(VOLUME), List.of()));
    fixture.request(REMOVE);

    assertThat(warnings(fixture.request(apply(DATA, EXPIRING))))
        .endsWith("kept when it expires: " + VOLUME);
    fixture.request(REMOVE);

    assertThat(awaitingDeletion()).isEmpty();
  }

  @Test
  void volumeThatAnotherStackUsesIsKeptWhileThatStackCanBeRestored() {
    deploy();
    ServiceSpec guest =
        SpecModifier.volume(VOLUME)
            .apply(Samples.spec("other_db", 0))
            .withLabels(Map.of(Stack.NAMESPACE_LABEL, "other"));
    fixture.request((state, request) -> ServiceAdmission.create(state, request, guest));

    fixture.request(REMOVE);
    assertThat(awaitingDeletion()).isEmpty();

    fixture.request((state, request) -> StackAdmission.remove(state, request, "other"));
    assertThat(awaitingDeletion()).isEmpty();
  }

  @Test
  void restoreOfTheClusterRenewsTheStackAndGivesUpItsVolumes() {
    Id owner = deploy();
    Instant now = fixture.state().time().plus(Duration.ofDays(30));

    StackExpiry restored = restore(now).stackByName(STACK).map(Stack::expiry).orElseThrow();
    assertThat(restored.expiresAt()).isEqualTo(now.plus(TTL));
    assertThat(restored.owner()).isNotEqualTo(owner);

    fixture.request(REMOVE);
    assertThat(OwnedVolumes.awaitingDeletion(restore(now))).isEmpty();
  }

  @Test
  void warningNamesTheVolumesThatWereGivenUpAndHowToMakeTheStackPermanent() {
    deploy();
    fixture.request((state, request) ->
        ExpiryRules.afterRestore(state, new TransactionBuilder(request, "restore")));

    assertThat(warnings(fixture.request(apply(DATA, ApplyOptions.defaults()))))
        .contains("(but not shop_data)", "run 'skep stack rm shop'", "again without --ttl");

    fixture.request(REMOVE);
    assertThat(awaitingDeletion()).isEmpty();
    fixture.request(apply(DATA, ApplyOptions.defaults()));
    assertThat(fixture.stack().expiry()).isNull();
  }

  private ClusterState restore(Instant now) {
    return RestoreAdmission.restore(
        new Backup(fixture.state().time(), "0.1.0", "key", fixture.state()),
        new Request(Samples.id("restore"), now, "restore"),
        new NewNode(
            Samples.id("new"),
            Node.Role.MANAGER,
            Node.Availability.ACTIVE,
            Samples.node("new").description(),
            Optional.of(new Node.Manager("10.0.0.9:2377", "10.0.0.9:2378"))),
        Duration.ofMinutes(5));
  }
}
