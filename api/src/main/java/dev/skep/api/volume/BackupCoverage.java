package dev.skep.api.volume;

import dev.skep.api.Id;
import dev.skep.api.model.BackupSpec;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.DivergedCopy;
import dev.skep.api.model.Durability;
import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.DataMount;
import dev.skep.api.state.SlotVolumes;
import dev.skep.api.state.TaskData;
import dev.skep.api.state.VolumeUse;
import java.time.temporal.ChronoUnit;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Names the data that a user can expect a backup to protect, but that it does not. That is the data
 * of the volumes that its patterns match, and of the stacks and services that use a saved volume.
 */
public final class BackupCoverage {
  /** Maximum number of warnings of a backup, so that they fit on one screen. */
  private static final int MAX_WARNINGS = 20;

  private final ClusterState state;
  private final BackupSpec spec;
  private final List<BackupSpec> backups;
  private final Set<String> saved;

  /** The warnings by their subject. The first reason for a subject is the most specific one. */
  private final Map<String, String> warnings = new TreeMap<>();

  private BackupCoverage(ClusterState state, BackupSpec spec, List<BackupSpec> backups) {
    this.state = state;
    this.spec = spec;
    this.backups = backups;
    saved =
        backups.stream()
            .flatMap(backup -> BackupTargets.of(state, backup).stream())
            .collect(Collectors.toSet());
  }

  /** Returns what a backup does not save, and the problems of its repository that fail no run. */
  public static List<String> warnings(ClusterState state, ScheduledBackup backup) {
    List<BackupSpec> backups = state.backups().map(ScheduledBackup::spec).toList();
    return Stream.of(
            findLongStop(state, backup).stream(),
            findLocalRepository(state, backup).stream(),
            findDeferredRetention(backup).stream(),
            findAddedTargets(state, backup).stream(),
            omissions(state, backup.spec(), backups, servicesOf(state)).stream())
        .flatMap(warnings -> warnings)
        .toList();
  }

  /** Returns the current specs of the services, by service ID. */
  public static Map<Id, ServiceSpec> servicesOf(ClusterState state) {
    return state
        .activeServices()
        .collect(Collectors.toMap(Service::id, it -> state.spec(it.id()).orElseThrow()));
  }

  /**
   * Returns one sentence for each volume that is not saved, with the reason.
   *
   * @param backups the specs of all backups, including {@code spec}
   * @param services the specs of all services. They can be newer than those in the state.
   */
  public static List<String> omissions(
      ClusterState state,
      BackupSpec spec,
      List<BackupSpec> backups,
      Map<Id, ServiceSpec> services) {
    List<String> all = new BackupCoverage(state, spec, backups).check(new TreeMap<>(services));
    return all.size() <= MAX_WARNINGS
        ? all
        : Stream.concat(
                all.stream().limit(MAX_WARNINGS),
                Stream.of(all.size() - MAX_WARNINGS + " more volumes are not saved"))
            .toList();
  }

  /** Without a capture, a snapshot is consistent only if its service stayed stopped. */
  private static Optional<String> findLongStop(ClusterState state, ScheduledBackup backup) {
    List<SavedSnapshot> snapshots =
        BackupTargets.lastSnapshots(state, backup).stream()
            .filter(it -> !it.captureError().isEmpty() && it.consistent())
            .toList();
    String others = snapshots.size() > 1 ? " (and " + (snapshots.size() - 1) + " more)" : "";
    String message =
        "the tasks of volume %s%s stayed stopped until restic had read it, because the capture failed: %s; fix the cause, or accept the downtime with 'x-skep.backup.capture: false'";
    return snapshots.stream()
        .findFirst()
        .map(it -> message.formatted(it.target(), others, it.captureError()));
  }

  private static Optional<String> findLocalRepository(ClusterState state, ScheduledBackup backup) {
    List<String> volumes =
        BackupTargets.lastSnapshots(state, backup).stream()
            .filter(SavedSnapshot::onVolumeDisk)
            .map(SavedSnapshot::target)
            .toList();
    String others = volumes.size() > 1 ? " (and " + (volumes.size() - 1) + " more)" : "";
    return volumes.stream()
        .findFirst()
        .map(volume ->
            ("the repository is on the same disk as volume %s%s, so a failure of that disk or node"
                    + " destroys both; use S3, SFTP, or a network file system")
                .formatted(volume, others));
  }

  /** Names the targets that were added after the last run, whose success does not apply to them. */
  private static Optional<String> findAddedTargets(ClusterState state, ScheduledBackup backup) {
    if (backup.lastSnapshots().isEmpty() || backup.running().isPresent()) {
      return Optional.empty();
    }
    List<String> added =
        BackupTargets.of(state, backup.spec()).stream()
            .filter(target -> !backup.hasResult(target) && backup.lastSnapshot(target).isEmpty())
            .toList();
    String others = added.size() > 1 ? " (and " + (added.size() - 1) + " more)" : "";
    return added.stream()
        .findFirst()
        .map(target ->
            "%s%s has no snapshot to restore or verify, because it was added after the last run"
                .formatted(target, others));
  }

  private static Optional<String> findDeferredRetention(ScheduledBackup backup) {
    return Optional.ofNullable(backup.retentionDeferredSince())
        .filter(_ -> !backup.spec().retention().isEmpty())
        .map(since ->
            "the removal of old snapshots has been deferred since %s, because the repository was locked; the next run tries again"
                .formatted(since.truncatedTo(ChronoUnit.SECONDS)));
  }

  private List<String> check(Map<Id, ServiceSpec> services) {
    Set<String> owners = new HashSet<>();
    services.forEach((id, service) -> {
      if (namesOf(id, service)
          .anyMatch(name -> spec.covers(name) || spec.covers(DivergedCopy.originOf(name)))) {
        owners.add(ownerOf(service));
      }
    });
    Set<String> mounted = new HashSet<>();
    services.forEach((id, service) -> {
      if (owners.contains(ownerOf(service))) {
        checkService(id, service);
        namesOf(id, service).forEach(mounted::add);
      }
    });
    state
        .nodes()
        .flatMap(node -> Optional.ofNullable(node.description().volumes()).stream())
        .flatMap(inventory -> inventory.local().stream())
        .filter(name -> spec.covers(name) && !saved.contains(name) && !mounted.contains(name))
        // The status advises deleting these copies.
        .filter(name -> VolumeRestore.volumeOfStaging(name).isEmpty())
        .filter(name -> DivergedCopy.volumeOf(name).isEmpty())
        // A slot volume is reported by its path, and a released one has its own warning.
        .filter(name -> !SlotVolumes.isSlotVolume(name))
        .forEach(name ->
            omit(name, "no service has bound it; to save it, add its exact name to 'volumes'"));
    return List.copyOf(warnings.values());
  }

  private static String ownerOf(ServiceSpec service) {
    return service.labels().getOrDefault(Stack.NAMESPACE_LABEL, "service " + service.name());
  }

  /** Returns the names of all volumes of a service, including those that are not local. */
  private Stream<String> namesOf(Id id, ServiceSpec service) {
    return Stream.concat(
        usesOf(id, service).map(VolumeUse::name),
        volumeMounts(service).map(Mount::source).filter(name -> !name.isEmpty()));
  }

  private Stream<VolumeUse> usesOf(Id id, ServiceSpec service) {
    return !VolumeUse.usesVolumes(service)
        ? Stream.empty()
        : Stream.concat(
                Stream.of(1), state.tasksOfService(id).filter(Task::shouldRun).map(Task::slot))
            .distinct()
            .flatMap(slot -> VolumeUse.of(id, service, service.mode(), slot).stream())
            .distinct();
  }

  private static Stream<Mount> volumeMounts(ServiceSpec service) {
    return service.task().container().mounts().stream()
        .filter(mount -> mount.type() == Mount.Type.VOLUME);
  }

  private void checkService(Id id, ServiceSpec service) {
    usesOf(id, service)
        .filter(use -> use.scope() != VolumeUse.Scope.UNPINNED)
        .forEach(use -> checkUse(service.name(), use));
    for (DataMount mount : TaskData.of(state, id, service).mounts()) {
      if (mount.storage() == DataMount.Storage.NAMED_VOLUME) {
        checkName(id, service, mount);
      } else if (mount.isKept() && !isSavedSlotVolume(id, mount)) {
        omitPath(
            service,
            mount.target(),
            mount.storage() == DataMount.Storage.HOST_PATH
                ? "it is a bind mount"
                : "it is an anonymous volume, or a VOLUME of the image");
      }
    }
  }

  /** Returns whether a backup saves the slot volume at a path for each task of a service. */
  private boolean isSavedSlotVolume(Id service, DataMount mount) {
    List<Task> tasks = state.tasksOfService(service).filter(Task::shouldRun).toList();
    return !tasks.isEmpty()
        && tasks.stream()
            .allMatch(task ->
                SlotVolumes.of(state, task).stream()
                    .anyMatch(it ->
                        SlotVolumes.nameOf(it).isFor(mount.target()) && saved.contains(it.name())));
  }

  /** A network volume is shared without a declaration, but its data may still need a backup. */
  private void checkName(Id id, ServiceSpec service, DataMount mount) {
    boolean needsBackup =
        mount.isKept()
            || (mount.durability() == Durability.SHARED
                && !service.task().container().data().containsKey(mount.target()));
    if (needsBackup
        && volumeMounts(service)
            .filter(it -> it.source().equals(mount.source()))
            .allMatch(it -> VolumeUse.nameOf(it, id, service, 1).isEmpty())) {
      omit(mount.source(), "it is not a local volume with a fixed name");
    }
  }

  private void checkUse(String service, VolumeUse use) {
    String name = use.name();
    if (backups.stream().noneMatch(backup -> backup.covers(name))) {
      if (use.writable()) {
        omit(
            name,
            "no backup lists it, although service %s writes to it; add it to 'volumes', or %s"
                .formatted(service, FailoverDependencies.disposableAdvice("PATH")));
      }
    } else if (saved.contains(name)) {
      if (use.writable()
          && !use.followsBinding()
          && state.nodes().filter(node -> node.description().hasLocalVolume(name)).count() > 1) {
        warnings.putIfAbsent(
            name,
            "at most one copy of volume %s is saved: service %s has a separate copy on each node"
                .formatted(name, service));
      }
    } else if (spec.covers(name) && !use.pins()) {
      omit(
          name,
          "a pattern matches only bound volumes, and service %s %s; if only one node has the volume, add its exact name to 'volumes'"
              .formatted(
                  service,
                  use.writable() ? "has a separate copy on each node" : "mounts it read-only"));
    } else if (spec.covers(name) && !BackupTargets.locate(state, name).isEmpty()) {
      omit(name, "it is not bound until a task of service " + service + " has started");
    }
  }

  private void omit(String volume, String reason) {
    warnings.putIfAbsent(volume, "volume " + volume + " is not saved: " + reason);
  }

  private void omitPath(ServiceSpec service, String path, String reason) {
    warnings.putIfAbsent(
        service.name() + " " + path,
        "%s of service %s is not saved: %s; mount a named volume at that path, or %s"
            .formatted(path, service.name(), reason, FailoverDependencies.disposableAdvice(path)));
  }
}
