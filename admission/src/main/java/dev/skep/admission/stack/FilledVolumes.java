package dev.skep.admission.stack;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.FileArchive;
import dev.skep.api.value.Kind;
import java.util.List;
import java.util.Optional;

/**
 * Handles changes to the project files of volumes that have already been filled. Such a change has
 * no effect on a task, so it produces a warning instead of an update.
 */
record FilledVolumes(ClusterState state, TransactionBuilder tx) {
  /**
   * Returns the resolved specs of a stack with the initial content that the services already have.
   */
  List<ServiceSpec> keepContent(List<ServiceSpec> specs) {
    specs.stream()
        .flatMap(ServiceSpec::files)
        .filter(this::isFilled)
        .flatMap(file -> describeChange(file).stream())
        .distinct()
        .forEach(message -> tx.warn(new AdmissionWarning(message, false)));
    return specs.stream()
        .map(spec ->
            spec.files().anyMatch(this::isFilled)
                ? spec.mapFiles(file -> withLiveVersion(spec.name(), file))
                : spec)
        .toList();
  }

  private boolean isFilled(FileReference file) {
    return !file.fillsVolume().isEmpty()
        && state
            .volumeByName(file.fillsVolume())
            .filter(volume -> volume.node() != null && !volume.provisional())
            .isPresent();
  }

  private Optional<String> describeChange(FileReference file) {
    return state
        .idByName(Kind.SECRET, file.name())
        .flatMap(state::secret)
        .filter(secret -> !secret.versions().getLast().digest().equals(file.digest()))
        .map(secret ->
            "the changes in %s do not reach volume %s, which is filled only once; make them in a container with 'skep exec'"
                .formatted(secret.meta().labels().get(FileArchive.LABEL), file.fillsVolume()));
  }

  private FileReference withLiveVersion(String service, FileReference file) {
    return state.serviceByName(service).flatMap(live -> state.spec(live.id())).stream()
        .flatMap(ServiceSpec::files)
        .filter(live -> isFilled(live) && live.fillsVolume().equals(file.fillsVolume()))
        .filter(live -> live.name().equals(file.name()) && live.target().equals(file.target()))
        .findFirst()
        .orElse(file);
  }
}
