package dev.skep.controllers.slots;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec.Dependency;
import dev.skep.api.model.ServiceSpec.Dependency.Condition;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.rollingupdate.RollingUpdateController;
import dev.skep.controllers.service.JobController;
import dev.skep.controllers.task.RestartController;
import java.util.List;
import org.junit.jupiter.api.Test;

class DependentsTest {
  private static final SpecModifier DEPENDS_ON_DB =
      SpecModifier.dependsOn(new Dependency("db", Condition.SERVICE_HEALTHY, true, false));

  private final ClusterFixture fixture =
      ClusterFixture.nodes("a")
          .service("db", 1)
          .service("web", 1, DEPENDS_ON_DB)
          .service("other", 1)
          .tasks("db", "1 ready@a")
          .tasks("web", "1 ready@a -> ready");

  private List<String> affectedServices(Change change) {
    return Dependents.affectedBy(change, fixture.state()).stream()
        .map(s -> s.meta().name())
        .toList();
  }

  private Change reportChange(String service, TaskState state) {
    Task before = fixture.newestTask(service, 1);
    fixture.reportTask(before, state);
    return new Change.Updated(before, fixture.newestTask(service, 1));
  }

  @Test
  void taskProgressAffectsDependents() {
    assertThat(affectedServices(reportChange("db", TaskState.STARTING))).containsExactly("web");
    assertThat(affectedServices(reportChange("db", TaskState.RUNNING))).containsExactly("web");
    assertThat(affectedServices(reportChange("db", TaskState.COMPLETE))).containsExactly("web");
    assertThat(affectedServices(reportChange("web", TaskState.STARTING))).isEmpty();
  }

  @Test
  void keepingATaskForANewRevisionAffectsItsOwnService() {
    Task before = fixture.newestTask("web", 1);
    Task after = before.withRevision(fixture.service("other").revision());
    assertThat(affectedServices(new Change.Updated(before, after))).containsExactly("web");
  }

  @Test
  void unchangedTaskAffectsNoService() {
    Task task = fixture.newestTask("db", 1);
    assertThat(affectedServices(new Change.Updated(task, task))).isEmpty();
  }

  @Test
  void specChangeAffectsServiceAndItsDependents() {
    Service before = fixture.service("db");
    fixture.updateService("db", SpecModifier.image("db:2"));
    assertThat(affectedServices(new Change.Updated(before, fixture.service("db"))))
        .containsExactly("db", "web");
  }

  @Test
  void creatingOrRemovingServiceAffectsDependents() {
    Service db = fixture.service("db");
    assertThat(affectedServices(new Change.Created(db))).containsExactly("web");
    fixture.removeService("db");
    assertThat(affectedServices(new Change.Updated(db, fixture.service("db"))))
        .containsExactly("web");
  }

  @Test
  void nodeStateChangeAffectsDependentsOfItsTasks() {
    Node before = fixture.node("a");
    fixture.node("a", Node.State.DOWN);
    assertThat(affectedServices(new Change.Updated(before, fixture.node("a"))))
        .containsExactly("web");
  }

  /**
   * Checks that a new task in a dependency requeues its dependents, whose wait reason can still
   * claim that the dependency will not be restarted.
   */
  @Test
  void newTaskAffectsDependents() {
    assertThat(affectedServices(new Change.Created(fixture.newestTask("db", 1))))
        .containsExactly("web");
  }

  /**
   * A dependent service's wait reason can mention a terminated task, and some task names include
   * the node's name.
   */
  @Test
  void removingNodeOfTerminatedTaskAffectsDependents() {
    reportChange("db", TaskState.COMPLETE);
    Task task = fixture.newestTask("db", 1);
    assertThat(affectedServices(new Change.Updated(task, task.withNode(null))))
        .containsExactly("web");
  }

  @Test
  void nodeBecomingIneligibleAffectsDependentsOfGlobalService() {
    ClusterFixture globalFixture =
        ClusterFixture.nodes("a", "b")
            .service("db", 1, SpecModifier.mode(new Mode.Global()))
            .service("web", 1, DEPENDS_ON_DB)
            .service("other", 1);
    Node before = globalFixture.node("b");
    globalFixture.node("b", Node.Availability.PAUSE);
    assertThat(
            Dependents.affectedBy(
                new Change.Updated(before, globalFixture.node("b")), globalFixture.state()))
        .containsExactly(globalFixture.service("web"));
    assertThat(Dependents.affectedBy(new Change.Deleted(before), globalFixture.state()))
        .containsExactly(globalFixture.service("web"));
  }

  @Test
  void controllersReconcileAffectedDependents() {
    Change change = reportChange("db", TaskState.RUNNING);
    Service web = fixture.service("web");
    assertThat(new RestartController().affectedKeys(change, fixture.state()))
        .contains(dev.skep.controllers.slots.SlotId.of(fixture.newestTask("web", 1)));
    assertThat(new RollingUpdateController().affectedKeys(change, fixture.state()))
        .contains(web.id());
    assertThat(new JobController().affectedKeys(change, fixture.state())).isEmpty();
  }
}
