package dev.skep.admission.service;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.WritableFiles;

/** Names the place where a container's writes remain when a writable project file changes. */
final class ReplacedFiles {
  private ReplacedFiles() {}

  /** Warns about each writable file of which an update deploys another version. */
  static void warn(TransactionBuilder tx, ServiceSpec current, ServiceSpec next) {
    next.secrets().stream()
        .filter(file -> WritableFiles.includes(next.task().container(), file))
        .filter(file -> current.secrets().stream().anyMatch(old -> isReplacedBy(old, file)))
        .map(file ->
            "service %s gets another version of the writable file %s; if its containers have written to the previous one, that file remains in their directory %s, and a rollback returns to it"
                .formatted(
                    next.name(), file.target(), WritableFiles.versionDirectory(file.target())))
        .forEach(message -> tx.warn(new AdmissionWarning(ChangeRisk.VOLUME_USAGE, message, false)));
  }

  private static boolean isReplacedBy(FileReference old, FileReference file) {
    return old.fillsVolume().equals(file.fillsVolume()) && !old.digest().equals(file.digest());
  }
}
