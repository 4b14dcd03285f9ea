package dev.skep.server.leader.backup;

import dev.skep.admission.volume.BackupAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Verification;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.controllers.backup.VerificationPlanner;
import dev.skep.controllers.backup.VerificationPlanner.Step;
import dev.skep.controllers.volume.StepFailure;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.NextStep;
import dev.skep.server.leader.runtime.TermContext;
import dev.skep.server.leader.volume.NodeVolumes;
import dev.skep.server.leader.volume.VolumeException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Performs the steps that {@link VerificationPlanner} chooses for one verification. */
final class VerificationActivity implements LeaderTask.Activity {
  private final TermContext context;
  private final NodeConnections connector;
  private final Id operation;
  private int retries;

  VerificationActivity(TermContext context, NodeConnections connector, Id operation) {
    this.context = context;
    this.connector = connector;
    this.operation = operation;
  }

  @Override
  public void observe(Change change) {
    connector.observe(change);
  }

  @Override
  public NextStep step() throws InterruptedException {
    ClusterState planned = context.state();
    Optional<ScheduledBackup> backup = BackupAdmission.ownerOf(planned, operation);
    @Nullable Step step = backup.flatMap(it -> VerificationPlanner.next(planned, it)).orElse(null);
    if (step == null || !context.isActive()) {
      return NextStep.ON_CHANGE;
    }
    String error = "";
    try {
      perform(backup.orElseThrow(), step);
    } catch (RuntimeException e) {
      StepFailure failure = VolumeException.failureOf(e);
      if (failure.unreachable() && ++retries <= BackupActivity.MAX_RETRIES) {
        context.sleep(BackupActivity.RETRY_DELAY);
        return NextStep.NOW;
      }
      error = tryFallback(planned, backup.orElseThrow(), step, failure.error());
    }
    retries = 0;
    Verification.Result result =
        new Verification.Result(step.snapshot().target(), step.snapshot().id(), error);
    context.commitWithRetry(
        ScheduledBackup.EVENT_SOURCE,
        (state, request) -> BackupAdmission.recordVerification(state, request, operation, result));
    return NextStep.NOW;
  }

  /** Returns the errors of both nodes, or an empty string if the fallback succeeds. */
  private String tryFallback(
      ClusterState planned, ScheduledBackup backup, Step failed, String error) {
    Optional<Step.Restore> fallback =
        failed instanceof Step.Restore restore
                && context.isActive()
                && BackupAdmission.ownerOf(context.state(), operation).isPresent()
            ? VerificationPlanner.fallback(planned, restore)
            : Optional.empty();
    if (fallback.isEmpty()) {
      return error;
    }
    try {
      perform(backup, fallback.get());
      return "";
    } catch (RuntimeException e) {
      return error + "; " + VolumeException.failureOf(e).error();
    }
  }

  private void perform(ScheduledBackup backup, Step step) {
    switch (step) {
      case Step.Fail fail -> throw new VolumeException(fail.cause(), false);
      case Step.Restore restore -> {
        try (NodeVolumes node = NodeVolumes.connect(connector, context.state(), restore.node())) {
          new ResticClient(context.cluster(), backup, node, operation).verify(restore.snapshot());
        }
      }
    }
  }
}
