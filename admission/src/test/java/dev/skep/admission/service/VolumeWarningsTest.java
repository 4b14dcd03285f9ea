package dev.skep.admission.service;

import static dev.skep.api.state.SpecModifier.mount;
import static dev.skep.api.state.SpecModifier.startFirst;
import static dev.skep.api.state.SpecModifier.volume;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.node.NodeAdmission;
import dev.skep.admission.node.NodeUpdate;
import dev.skep.api.Id;
import dev.skep.api.engine.VolumeOptions;
import dev.skep.api.model.Autoscale;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.StandbySpec;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.volume.AbandonedVolumes;
import dev.skep.api.volume.Abandonment;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class VolumeWarningsTest {
  private final AdmissionFixture fixture =
      AdmissionFixture.with(
          new Mutation.Put(Samples.cluster()),
          new Mutation.Put(Samples.node("a").withRole(Node.Role.WORKER)));

  private static List<String> warnings(AdmittedRequest admitted) {
    return admitted.warnings().stream().map(AdmissionWarning::message).toList();
  }

  private List<String> apply(long replicas, SpecModifier... modifiers) {
    return warnings(
        fixture.apply(
            AdmissionFixture.services(
                SpecModifier.applyAll(AdmissionFixture.inStack("db", replicas), modifiers))));
  }

  @Test
  void replicasWithSwarmSemanticsWarnOnceAboutSeparateCopies() {
    assertThat(apply(1, volume("data"))).isEmpty();
    assertThat(apply(2, volume("data")))
        .singleElement()
        .asString()
        .contains("each node has its own copy of volume data");
    assertThat(apply(3, volume("data"))).isEmpty();
  }

  @Test
  void replacingABoundVolumeWithANewOneGetsAWarning() {
    apply(1, volume("data"));
    Metadata meta = Metadata.of(Samples.id("data"), "data", Map.of());
    fixture.and(List.of(new Mutation.Put(Volume.bound(meta, Samples.node("a")))));

    assertThat(apply(1, volume("dta")))
        .singleElement()
        .asString()
        .contains("the new, empty volume dta", "remains in volume data on node a");
  }

  @Test
  void replacingABoundVolumeWithAnExistingOneRequiresForceUnlessItIsMissing() {
    apply(1, volume("data"));
    Volume data =
        Volume.bound(Metadata.of(Samples.id("data"), "data", Map.of()), Samples.node("a"));
    VolumeInventory inventory = VolumeInventory.of(List.of("data", "old"), List.of());
    fixture.and(
        List.of(
            new Mutation.Put(data),
            new Mutation.DescribeNode(
                Samples.id("a"), Samples.node("a").description().withVolumes(inventory))));
    Mount bound = Mount.of(Mount.Type.VOLUME, "data", "/data", false);

    assertThat(harms(bound, bound.withSource("old")))
        .singleElement()
        .asString()
        .contains("volume old, which may lack the latest writes to volume data");

    fixture.and(List.of(new Mutation.Put(data.withMissing(true))));
    assertThat(harms(bound, bound.withSource("old"))).isEmpty();
  }

  @Test
  void replacingABoundVolumeWithOtherStorageGetsAWarning() {
    apply(1, volume("data"));
    Metadata meta = Metadata.of(Samples.id("data"), "data", Map.of());
    fixture.and(List.of(new Mutation.Put(Volume.bound(meta, Samples.node("a")))));
    ServiceSpec spec = fixture.state().activeSpecs().findFirst().orElseThrow();
    Mount bound = spec.task().container().mounts().getFirst();

    for (Mount other :
        List.of(
            bound.withVolumeOptions(Map.of("type", "nfs", "device", ":/data", "o", "addr=nas")),
            bound.withSource(""),
            bound.withType(Mount.Type.BIND).withSource("/srv/data"))) {
      ServiceSpec next =
          AdmissionFixture.withContainer(spec, spec.task().container().withMounts(List.of(other)));
      assertThat(AbandonedVolumes.ofUpdate(fixture.state(), Samples.id("db"), spec, next))
          .singleElement()
          .asString()
          .contains("would mount other storage");
    }
  }

  @Test
  void changingTheOptionsOfABoundVolumeRequiresForce() {
    Map<String, String> bind = Map.of("type", "none", "o", "bind,rw", "device", "/srv");
    Mount external = Mount.of(Mount.Type.VOLUME, "data", "/data", false);
    Mount plain = external.withVolumeDriver("local");
    Mount bound = plain.withVolumeOptions(bind);
    Mount moved = plain.withVolumeOptions(Map.of("type", "none", "o", "bind,rw", "device", "/tmp"));
    Mount reordered =
        plain.withVolumeOptions(Map.of("type", "none", "o", "rw,bind", "device", "/srv"));
    apply(1, mount(external));

    bindWithOptions("data", Map.of());
    assertThat(harms(plain, bound)).singleElement().asString().contains("different driver options");
    assertThat(harms(external, bound)).hasSize(1);
    assertThat(harms(external, plain)).isEmpty();
    assertThat(renameHarms(mount(bound))).hasSize(1);
    // Reverting a forced change needs no force.
    assertThat(harms(bound, plain)).isEmpty();

    bindWithOptions("data", bind);
    assertThat(harms(bound, moved)).singleElement().asString().doesNotContain("/tmp");
    assertThat(harms(bound, plain)).hasSize(1);
    assertThat(harms(external, plain)).hasSize(1);
    assertThat(harms(bound, external)).isEmpty();
    assertThat(harms(bound, reordered)).isEmpty();

    bindWithOptions("db-2", Map.of());
    String perSlot = "db-{{.Task.Slot}}";
    assertThat(harms(plain.withSource(perSlot), bound.withSource(perSlot))).hasSize(1);
  }

  private void bindWithOptions(String name, Map<String, String> options) {
    Metadata meta = Metadata.of(Samples.id(name), name, Map.of());
    VolumeInventory inventory =
        VolumeInventory.of(List.of(name), List.of())
            .withOptionDigests(
                VolumeOptions.digest(options).map(it -> Map.of(name, it)).orElse(Map.of()));
    fixture.and(
        List.of(
            new Mutation.DescribeNode(
                Samples.id("a"), Samples.node("a").description().withVolumes(inventory))));
    if (fixture.state().volumeByName(name).isEmpty()) {
      fixture.and(List.of(new Mutation.Put(Volume.bound(meta, Samples.node("a")))));
    }
  }

  private List<String> harms(Mount current, Mount next) {
    ServiceSpec spec = AdmissionFixture.inStack("db", 1);
    return AbandonedVolumes.ofUpdate(
            fixture.state(), Samples.id("db"), mount(current).apply(spec), mount(next).apply(spec))
        .stream()
        .map(Abandonment::message)
        .toList();
  }

  @Test
  void renamingAServiceTogetherWithItsVolumeRequiresForce() {
    apply(1, volume("data"));
    Metadata meta = Metadata.of(Samples.id("data"), "data", Map.of());
    VolumeInventory inventory = VolumeInventory.of(List.of("data"), List.of());
    fixture.and(
        List.of(
            new Mutation.Put(Volume.bound(meta, Samples.node("a"))),
            new Mutation.DescribeNode(
                Samples.id("a"), Samples.node("a").description().withVolumes(inventory))));

    assertThat(renameHarms(volume("pgdata")))
        .singleElement()
        .asString()
        .contains("would replace service db", "the new, empty volume pgdata");
    assertThat(renameHarms(volume("data"))).isEmpty();
    assertThat(renameHarms(volume("pgdata"), SpecModifier.image("other:1"))).isEmpty();
  }

  private List<AdmissionWarning> renameHarms(SpecModifier... modifiers) {
    ServiceSpec renamed = SpecModifier.applyAll(AdmissionFixture.inStack("pg", 1), modifiers);
    return fixture.evaluateApply(AdmissionFixture.services(renamed)).warnings().stream()
        .filter(AdmissionWarning::requiresForce)
        .toList();
  }

  @Test
  void startFirstWithAPinnedVolumeGetsAWarning() {
    assertThat(apply(2, volume("db-{{.Task.Slot}}"), startFirst()))
        .singleElement()
        .asString()
        .contains("uses stop-first instead of start-first");
  }

  @Test
  void volumeThatOptsOutGetsNoWarnings() {
    Mount cache =
        Mount.of(Mount.Type.VOLUME, "cache", "/cache", false)
            .withVolumeLabels(Map.of(Volume.PIN_LABEL, "false"));

    assertThat(apply(1, mount(cache), startFirst())).isEmpty();
    assertThat(apply(2, mount(cache), startFirst())).isEmpty();
  }

  @Test
  void drainNamesTheHostPathThatWouldStopTheAdvisedMove() {
    Mount uploads = Mount.of(Mount.Type.BIND, "/srv/uploads", "/uploads", false);
    assignDatabase(mount(uploads).apply(Samples.spec("db", 1)));
    NodeUpdate drain = NodeUpdate.availability(Node.Availability.DRAIN);

    assertThat(warnings(fixture.evaluate((state, r) -> NodeAdmission.update(state, r, "a", drain))))
        .singleElement()
        .asString()
        .containsSubsequence("/srv/uploads", "then, to move it, run 'skep node drain");
  }

  /** Creates a service with volume {@code data}, and assigns its task to node a. */
  private void assignDatabase(ServiceSpec spec) {
    fixture
        .and(Samples.create(volume("data").apply(spec)))
        .and(
            List.of(
                new Mutation.Put(Samples.task("db", 1)),
                new Mutation.AssignTask(Samples.id("db.1"), Samples.id("a"), "", List.of("data"))));
  }

  @Test
  void drainingOrRemovingANodeWarnsAboutItsPinnedVolumes() {
    assignDatabase(Samples.spec("db", 1));
    NodeUpdate drain = NodeUpdate.availability(Node.Availability.DRAIN);

    assertThat(warnings(fixture.evaluate((state, r) -> NodeAdmission.update(state, r, "a", drain))))
        .singleElement()
        .asString()
        .startsWith("task db.1 stops and is not rescheduled, because volume data is on node a");
    assertThat(warnings(fixture.evaluate((state, r) -> NodeAdmission.remove(state, r, "a", true))))
        .singleElement()
        .asString()
        .startsWith("volume data is bound to node a. To keep it, first run");

    // A move needs the node.
    Node.Status silent = new Node.Status(Node.State.DISCONNECTED, "", "10.0.0.1");
    fixture.and(List.of(new Mutation.ReportNode(Samples.id("a"), silent)));
    assertThat(warnings(fixture.evaluate((state, r) -> NodeAdmission.remove(state, r, "a", true))))
        .singleElement()
        .asString()
        .contains("is not connected. If the node can return, wait for it")
        .doesNotContain("volume move");
  }

  @Test
  void autoscalingRequiresForceWhenItIsEnabledForAPinnedService() {
    apply(1, volume("data"));
    Metadata meta = Metadata.of(Samples.id("data"), "data", Map.of());
    fixture.and(List.of(new Mutation.Put(Volume.bound(meta, Samples.node("a")))));
    ServiceSpec spec = fixture.state().activeSpecs().findFirst().orElseThrow();
    ServiceSpec autoscaled =
        spec.withAutoscale(new Autoscale(1, 3, 70, 0, 0, Duration.ZERO, Duration.ZERO));

    assertThat(AbandonedVolumes.ofUpdate(fixture.state(), Samples.id("db"), spec, autoscaled))
        .singleElement()
        .asString()
        .contains("would no longer be pinned");
    assertThat(AbandonedVolumes.ofUpdate(fixture.state(), Samples.id("db"), autoscaled, autoscaled))
        .isEmpty();
  }

  @Test
  void rollbackThatUnpinsOrUnmountsABoundVolumeRequiresForce() {
    Metadata meta = Metadata.of(Samples.id("data"), "data", Map.of());
    fixture.and(List.of(new Mutation.Put(Volume.bound(meta, Samples.node("a")))));
    apply(1);
    apply(1, volume("data"));
    assertThat(rollbackHarms()).singleElement().asString().contains("would mount no volume");

    apply(3, volume("data"));
    apply(1, volume("data"));
    assertThat(rollbackHarms()).singleElement().asString().contains("would no longer be pinned");
  }

  @Test
  void rollbackThatKeepsTheScaleOfOtherMountsRequiresForce() {
    Metadata meta = Metadata.of(Samples.id("data"), "data", Map.of());
    fixture.and(List.of(new Mutation.Put(Volume.bound(meta, Samples.node("a")))));
    apply(1, volume("data"));
    Id shared = fixture.service("db").revision();
    apply(1, volume("db-{{.Task.Slot}}"));
    apply(3, volume("db-{{.Task.Slot}}"));
    // Scaling keeps the rollback target while a rollout is incomplete.
    fixture.and(List.of(new Mutation.Put(fixture.service("db").withPreviousRevision(shared))));

    assertThat(rollbackHarms()).singleElement().asString().contains("would no longer be pinned");
  }

  private List<String> rollbackHarms() {
    return fixture
        .evaluate((state, r) -> ServiceAdmission.rollback(state, r, "db"))
        .warnings()
        .stream()
        .filter(AdmissionWarning::requiresForce)
        .map(AdmissionWarning::message)
        .toList();
  }

  @Test
  void standbyWarnsAboutAHostPathWithDataButNotAboutASocket() {
    assertThat(
            apply(
                1,
                volume("data"),
                SpecModifier.mount(Mount.of(Mount.Type.BIND, "/srv/uploads", "/uploads", false)),
                SpecModifier.mount(Mount.of(Mount.Type.BIND, "/run/a.sock", "/a.sock", false)),
                spec -> spec.withStandby(StandbySpec.every(Duration.ofMinutes(1)))))
        .anyMatch(it -> it.contains("a switchover is refused") && it.contains("/srv/uploads"))
        .noneMatch(it -> it.contains("a.sock"));
  }
}
