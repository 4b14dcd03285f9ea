package dev.skep.server.cluster.membership.manager;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.admission.service.ServiceAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.DisruptionSpec;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Samples;
import dev.skep.api.value.PushedImage;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.rest.InMemoryManager;
import dev.skep.server.rest.Polling;
import java.util.List;
import org.junit.jupiter.api.Test;

class LeaveCheckTest {
  private static final Id HOLDER = new Id(0, 1);

  @Test
  void onlyTheLastHolderOfAnImageMustStay() {
    PushedImage image = new PushedImage("web", "amd64", "a".repeat(64));
    LeaveCheck check =
        new LeaveCheck(
            () -> ClusterState.EMPTY, node -> node.equals(HOLDER) ? List.of(image) : List.of());

    check.require(new Id(0, 2));
    assertThatThrownBy(() -> check.require(HOLDER))
        .hasMessageContainingAll(image.displayName(), "--force");
  }

  @Test
  void nodeStaysIfItsTasksExceedTheirBudget() {
    ServiceSpec spec = Samples.spec("db", 4).withDisruption(new DisruptionSpec(1, ""));
    try (InMemoryManager manager = new InMemoryManager()) {
      manager.init(InitRequest.defaults()).toCompletableFuture().join();
      manager
          .cluster()
          .submit("test", (state, request) -> ServiceAdmission.create(state, request, spec))
          .toCompletableFuture()
          .join();
      Polling.until(() -> manager.store().state().tasks().filter(Task::isServing).count() == 4);
      LeaveCheck check = new LeaveCheck(manager.store()::state, _ -> List.of());

      assertThatThrownBy(() -> check.require(InMemoryManager.OTHER))
          .hasMessageContainingAll("would stop together", "skep node drain")
          .hasMessageNotContaining("--force");
    }
  }

  @Test
  void nodeStaysIfTheSearchFails() {
    LeaveCheck check =
        new LeaveCheck(
            () -> ClusterState.EMPTY,
            _ -> {
              throw new IllegalStateException();
            });

    assertThatThrownBy(() -> check.require(HOLDER)).hasMessageContaining("cannot check");
  }
}
