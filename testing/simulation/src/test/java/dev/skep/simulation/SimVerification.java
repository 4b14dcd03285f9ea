package dev.skep.simulation;

import dev.skep.admission.volume.BackupAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Verification;
import dev.skep.api.state.ClusterState;
import dev.skep.controllers.backup.VerificationPlanner;
import dev.skep.controllers.backup.VerificationPlanner.Step;

/** Performs the steps that {@link VerificationPlanner} chooses. A step can fail or hang. */
final class SimVerification extends SimLeaderActivity {
  private final BackupInvariant invariant;
  private final SimBackupRepository repository;
  private final Id operation;

  SimVerification(
      SimWorld world,
      SimManager manager,
      BackupInvariant invariant,
      SimBackupRepository repository,
      Id operation) {
    super(world, manager, ScheduledBackup.EVENT_SOURCE);
    this.invariant = invariant;
    this.repository = repository;
    this.operation = operation;
  }

  @Override
  void step() {
    ClusterState state = state();
    BackupAdmission.ownerOf(state, operation)
        .filter(_ -> state.term() == term)
        .flatMap(backup -> VerificationPlanner.next(state, backup))
        .ifPresent(this::perform);
  }

  private void perform(Step step) {
    switch (step) {
      case Step.Fail fail -> record(step, fail.cause());
      case Step.Restore restore -> {
        if (!repository.isComplete(step.snapshot().id())) {
          throw new InvariantViolation(
              "the last snapshot is complete in the repository", step.toString());
        }
        if (!isUnlucky(0.05)) {
          call(
              () -> {
                connect(restore.node());
                respond();
                invariant.onVerified(operation, step.snapshot());
                record(step, "");
              },
              failure -> record(step, failure.error()));
        }
      }
    }
  }

  private void record(Step step, String error) {
    Verification.Result result =
        new Verification.Result(step.snapshot().target(), step.snapshot().id(), error);
    submit(
        "record " + result,
        (state, request) -> BackupAdmission.recordVerification(state, request, operation, result));
  }
}
