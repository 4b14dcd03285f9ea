package dev.skep.simulation;

import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.volume.BackupAdmission;
import dev.skep.admission.volume.VolumeRestoreAdmission;
import dev.skep.api.model.BackupSpec;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.Kind;
import dev.skep.api.volume.RestoreGroups;
import dev.skep.api.wire.rest.VolumeRestoreRequest;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Collectors;

/** Creates the objects and operations of the simulations that back up and restore volumes. */
final class BackupOperations {
  private BackupOperations() {}

  /** Returns a service that stops while its volume is saved. */
  static ServiceSpec service(String name, int replicas, String volume) {
    return SpecModifier.applyAll(
        Samples.spec(name, replicas),
        SpecModifier.image(SpecGenerator.image(1)),
        SpecModifier.volume(volume),
        SpecModifier.stopForBackup(Duration.ofSeconds(15)));
  }

  /** Returns a backup that runs every minute. */
  static ScheduledBackup backup(String name, String url, String volume) {
    ScheduledBackup backup = Samples.backup(name, volume);
    return backup.withSpec(
        backup
            .spec()
            .withRepository(backup.spec().repository().withUrl(url))
            .withSchedule("* * * * *")
            .withVerifySchedule("*/2 * * * *")
            .withRetention(Map.of("last", 2))
            .withTimeout(Duration.ofSeconds(70)));
  }

  static Operation apply(ScheduledBackup backup, boolean suspend) {
    String name = backup.meta().name();
    BackupSpec spec = backup.spec().withSuspend(suspend);
    return Operation.of(
        "apply " + name,
        (state, request) -> {
          TransactionBuilder tx = new TransactionBuilder(request, "apply");
          state
              .idByName(Kind.BACKUP, name)
              .flatMap(state::backup)
              .ifPresentOrElse(
                  old -> tx.update(old, old.withSpec(spec)),
                  () ->
                      tx.create(
                          ScheduledBackup.of(tx.newMetadata(Kind.BACKUP, name, Map.of()), spec)));
          return tx.build();
        },
        _ -> {});
  }

  static Operation delete(String name) {
    return Operation.of(
        "delete " + name,
        (state, request) -> {
          TransactionBuilder tx = new TransactionBuilder(request, "delete");
          ScheduledBackup backup = BackupAdmission.find(state, name);
          if (backup.activeRestores().findAny().isPresent()) {
            // The admission of manifests has the same rule.
            throw Rejection.failedPrecondition("backup " + name + " restores a volume");
          }
          tx.delete(backup);
          return tx.build();
        },
        _ -> {});
  }

  static Operation run(String name) {
    return Operation.of(
        "run " + name, (state, request) -> BackupAdmission.run(state, request, name), _ -> {});
  }

  static Operation verify(String name) {
    return Operation.of(
        "verify " + name,
        (state, request) -> BackupAdmission.verify(state, request, name),
        _ -> {});
  }

  static Operation cancel(String name) {
    return Operation.of(
        "cancel " + name,
        (state, request) -> BackupAdmission.cancel(state, request, name),
        _ -> {});
  }

  static Operation restore(String backup, String volume, String node) {
    VolumeRestoreRequest selection = new VolumeRestoreRequest(backup, "snapshot", volume, node);
    return Operation.of(
        "restore " + volume + " on " + node,
        (state, request) -> VolumeRestoreAdmission.start(state, request, volume, selection),
        _ -> {});
  }

  /** Restores a volume along with the other volumes of its services. */
  static Operation restoreGroup(String backup, String volume, String node) {
    VolumeRestoreRequest selection = new VolumeRestoreRequest(backup, "snapshot", volume, node);
    return Operation.of(
        "restore the group of " + volume + " on " + node,
        (state, request) ->
            VolumeRestoreAdmission.start(
                state,
                request,
                volume,
                selection,
                RestoreGroups.companions(state, volume).stream()
                    .collect(Collectors.toMap(name -> name, _ -> "snapshot"))),
        _ -> {});
  }

  static Operation cancelRestore(String volume) {
    return Operation.of(
        "cancel the restore of " + volume,
        (state, request) -> VolumeRestoreAdmission.cancel(state, request, volume),
        _ -> {});
  }
}
