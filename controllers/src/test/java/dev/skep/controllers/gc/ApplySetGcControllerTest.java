package dev.skep.controllers.gc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.ApplySet;
import dev.skep.api.model.ApplySet.Member;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Network;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.TaskSpec.NetworkAttachment;
import dev.skep.api.state.Change;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ApplySetGcControllerTest {
  private static final ApplySetGcController SETS = new ApplySetGcController();
  private static final Id PROD = Samples.id("prod");

  private static Network network(String name) {
    Network.Spec spec = new Network.Spec("overlay", false, false, false, Map.of(), List.of());
    return new Network(Metadata.of(Samples.id(name), name, Map.of()), spec);
  }

  private static ApplySet set(Member... members) {
    return new ApplySet(Metadata.of(PROD, "prod", Map.of()), List.of(members));
  }

  private static Member member(String network) {
    return Member.of(network(network));
  }

  private static SpecModifier attachedTo(String network) {
    return spec -> {
      TaskSpec task = spec.task();
      return spec.withTask(
          new TaskSpec(
              task.container(),
              task.resources(),
              task.restart(),
              task.placement(),
              List.of(new NetworkAttachment(network, List.of())),
              task.forceUpdate(),
              IsolationPolicy.keep()));
    };
  }

  private static boolean exists(ClusterFixture fixture, Resource resource) {
    return fixture.state().resource(resource.kind(), resource.id()).isPresent();
  }

  @Test
  void deletesPrunedMemberAfterLastServiceUsingItIsDeleted() {
    ClusterFixture fixture = ClusterFixture.nodes().put(network("shared")).put(network("kept"));
    fixture.service("web", 1, attachedTo("shared")).removeService("web");
    fixture
        .put(set(member("shared").withPendingDeletion(true), member("kept")))
        .assertSettled(SETS, PROD);

    fixture.reconcile(new ServiceGcController(), Samples.id("web")).reconcile(SETS, PROD);

    assertThat(exists(fixture, network("shared"))).isFalse();
    assertThat(exists(fixture, network("kept"))).isTrue();
    assertThat(fixture.state().applySet(PROD).orElseThrow().members())
        .containsExactly(member("kept"));
    fixture.assertSettled(SETS, PROD);
  }

  @Test
  void deletesApplySetWhenItsLastMemberIsDeleted() {
    ClusterFixture fixture = ClusterFixture.nodes().put(network("shared"));
    fixture.put(
        set(
            member("shared").withPendingDeletion(true),
            member("gone already").withPendingDeletion(true)));
    fixture.reconcile(SETS, PROD);
    assertThat(fixture.state().count(Kind.SET)).isZero();
    assertThat(fixture.events())
        .endsWith("SetDeleted prod: deleted after its last member was removed");
  }

  @Test
  void keepsApplySetWhenNoMemberIsPendingDeletion() {
    ClusterFixture fixture = ClusterFixture.nodes().put(set(member("gone by hand")));
    fixture.assertSettled(SETS, PROD);
    fixture.apply(new Mutation.Delete(Kind.SET, PROD));
    fixture.assertSettled(SETS, PROD);
  }

  @Test
  void keepsPrunedMemberWhileNeededByRunningTaskOrForRollback() {
    ClusterFixture fixture = ClusterFixture.nodes("a").put(network("shared")).put(network("other"));
    fixture
        .service("web", 1, attachedTo("shared"))
        .tasks("web", "1 running@a")
        .updateService("web", attachedTo("other"));
    fixture.put(set(member("shared").withPendingDeletion(true))).assertSettled(SETS, PROD);
    Task running = fixture.newestTask("web", 1);
    fixture.updateService("web", SpecModifier.replicas(2)).assertSettled(SETS, PROD);
    fixture.reportTask(running, TaskState.SHUTDOWN);
    Change terminated = new Change.Updated(running, fixture.newestTask("web", 1));
    assertThat(SETS.affectedKeys(terminated, fixture.state())).containsExactly(PROD);
    fixture.reconcile(SETS, PROD);
    assertThat(exists(fixture, network("shared"))).isFalse();
  }

  @Test
  void doesNotDeletePrunedMemberThatAnotherSetAdopted() {
    ClusterFixture fixture =
        ClusterFixture.nodes()
            .put(network("shared"))
            .put(set(member("shared").withPendingDeletion(true)));
    fixture.put(
        new ApplySet(
            Metadata.of(Samples.id("other"), "other", Map.of()), List.of(member("shared"))));
    fixture.reconcile(SETS, PROD);
    assertThat(exists(fixture, network("shared"))).isTrue();
    assertThat(fixture.state().applySet(PROD)).isEmpty();
  }
}
