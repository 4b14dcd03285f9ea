package dev.skep.server.ops.access;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Consent;
import dev.skep.admission.decision.Request;
import dev.skep.api.Id;
import dev.skep.api.model.LocalBuild;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.state.Transaction;
import dev.skep.api.value.TaskState;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ImpactReviewTest {
  private static final ClusterState TWO_NODES =
      ClusterState.EMPTY
          .apply(
              new LogEntry(
                  Transaction.of(
                      Samples.id("nodes"),
                      List.of(
                          new Mutation.Put(Samples.node("a")),
                          new Mutation.Put(Samples.node("b")))),
                  Instant.EPOCH))
          .state();

  private static List<String> warningsForLocalBuild(ServiceSpec spec) {
    LocalBuild build = new LocalBuild(spec.task().container().image(), "sha256:1", true);
    ServiceSpec local =
        spec.withTask(spec.task().withContainer(spec.task().container().withLocalBuild(build)));
    Transaction create = Transaction.of(Samples.id("create"), Samples.create(local));
    AdmittedRequest admitted =
        ImpactReview.withEligibilityCheck((_, _) -> new AdmittedRequest(create, List.of()))
            .evaluate(TWO_NODES, new Request(create.id(), Instant.EPOCH, "test"));
    return ImpactReview.warnings(admitted, Consent.NONE);
  }

  @Test
  void ruleCheckThatRunsOutOfTimeRequiresForce() {
    Id node = Samples.id("a");
    Task task = Samples.task("app", 1);
    List<Mutation> setup = new ArrayList<>(Samples.create(Samples.spec("cache", 1)));
    setup.addAll(Samples.create(SpecModifier.apart("cache").apply(Samples.spec("app", 1))));
    setup.add(new Mutation.Put(task));
    setup.add(new Mutation.AllocateTask(task.id(), List.of()));
    setup.add(new Mutation.AssignTask(task.id(), node, "assigned"));
    setup.add(new Mutation.ReportTask(task.id(), node, Task.Status.of(TaskState.RUNNING, "")));
    ClusterState state =
        TWO_NODES
            .apply(new LogEntry(Transaction.of(Samples.id("setup"), setup), Instant.EPOCH))
            .state();
    Node drained = state.node(node).orElseThrow().withAvailability(Node.Availability.DRAIN);
    Transaction drain = Transaction.of(Samples.id("drain"), List.of(new Mutation.Put(drained)));

    assertThat(ImpactReview.strandedTasks(state, drain, Instant.EPOCH, Set.of(), () -> false))
        .singleElement()
        .matches(
            warning -> !Consent.NONE.covers(warning) && warning.message().contains("timed out"));
  }

  @Test
  void localBuildGetsAWarningOnlyIfSeveralNodesCanRunIt() {
    ServiceSpec web = Samples.spec("web", 1);

    assertThat(warningsForLocalBuild(web))
        .singleElement()
        .asString()
        .contains("is not copied to other nodes");
    assertThat(warningsForLocalBuild(SpecModifier.constraints("node.hostname==a").apply(web)))
        .isEmpty();
  }
}
