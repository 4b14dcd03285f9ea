package dev.skep.admission.stack;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.engine.Placeholder;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Volume;
import dev.skep.api.model.WritableFiles;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.FileArchive;
import dev.skep.api.value.Kind;
import dev.skep.api.volume.Abandonment;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Handles changes to the project directories of volumes that have already been filled. Such a
 * change has no effect on a task, so it produces a warning instead of an update.
 */
record FilledVolumes(ClusterState state, TransactionBuilder tx) {
  /**
   * Returns the resolved specs of a stack with the initial content that the services already have.
   */
  List<ServiceSpec> keepContent(List<ServiceSpec> specs) {
    specs.stream()
        .flatMap(this::filledDirectories)
        .flatMap(file -> describeChange(file).stream())
        .distinct()
        .forEach(message -> tx.warn(new AdmissionWarning(ChangeRisk.NO_EFFECT, message, false)));
    for (ServiceSpec next : specs) {
      state.serviceByName(next.name()).flatMap(live -> state.spec(live.id())).stream()
          .flatMap(live -> describeHiddenData(live, next, this::isFilled))
          .forEach(loss -> tx.warn(AdmissionWarning.of(loss)));
    }
    return specs.stream()
        .map(spec ->
            filledDirectories(spec).findAny().isPresent()
                ? spec.mapFiles(file -> withLiveVersion(spec.name(), file))
                : spec)
        .toList();
  }

  /**
   * Describes the paths at which the project's files would replace the data of a filled volume. In
   * Docker Compose, such an edit keeps the data. {@link dev.skep.api.volume.AbandonedVolumes}
   * covers the removal of a writable mount.
   */
  static Stream<Abandonment> describeHiddenData(
      ServiceSpec live, ServiceSpec next, Predicate<FileReference> isFilled) {
    return live.files()
        .filter(isFilled)
        .flatMap(volume ->
            next.files()
                .filter(file -> file.archive() && hides(file, volume, live))
                .map(file ->
                    "service %s would get a separate copy of the project's files at %s; to keep its data, undo the change to the stack's mounts of that directory. Otherwise the data is lost to the service, and remains in volume %s"
                        .formatted(next.name(), file.target(), volumeOf(volume)))
                .map(message -> new Abandonment(volumeOf(volume), message)));
  }

  private static boolean hides(FileReference file, FileReference volume, ServiceSpec live) {
    if (file.target().equals(volume.target())) {
      return file.name().equals(volume.name())
          && file.fillsVolume().isEmpty()
          && live.task().container().mounts().stream()
              .anyMatch(mount -> mount.readOnly() && mount.target().equals(file.target()));
    }
    return !file.fillsVolume().isEmpty()
        && file.target().startsWith(volume.target() + "/")
        && live.files().noneMatch(other -> other.target().equals(file.target()));
  }

  private Stream<FileReference> filledDirectories(ServiceSpec spec) {
    return spec.files()
        .filter(file -> isFilled(file) && !WritableFiles.includes(spec.task().container(), file));
  }

  /**
   * The volume of a global service has no binding, but a node reports it only once it is filled.
   */
  private boolean isFilled(FileReference file) {
    String name = volumeOf(file);
    return !name.isEmpty()
        && (state.volumeByName(name).filter(Volume::isEstablished).isPresent()
            || state.nodes().anyMatch(node -> node.description().hasLocalVolume(name)));
  }

  /** Returns the volume that a secret fills, or that of the first slot if each has its own. */
  private static String volumeOf(FileReference file) {
    return Placeholder.replaceAll(file.fillsVolume(), "1");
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
        .flatMap(this::filledDirectories)
        .filter(live -> live.fillsVolume().equals(file.fillsVolume()))
        .filter(live -> live.name().equals(file.name()) && live.target().equals(file.target()))
        .findFirst()
        .orElse(file);
  }
}
