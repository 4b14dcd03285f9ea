package dev.skep.api.volume;

import dev.skep.api.Id;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * The volumes that are restored together, so that no task starts with data from two times. Each has
 * its own {@link VolumeRestore}, whose ID is derived from that of the requested volume's restore.
 */
public final class RestoreGroups {
  private RestoreGroups() {}

  /**
   * Returns the other volumes with kept data that a task writes along with a volume, directly or
   * not, sorted by name. A job links no volumes, because it often serves unrelated services.
   */
  public static List<String> companions(ClusterState state, String name) {
    List<String> group = new ArrayList<>(List.of(name));
    for (int index = 0; index < group.size(); index++) {
      String member = group.get(index);
      group.addAll(
          state
              .servicesMounting(member)
              .flatMap(service -> writtenWith(state, service, member))
              .filter(other -> !group.contains(other))
              .distinct()
              .toList());
    }
    return group.stream().skip(1).sorted().toList();
  }

  /** Includes the slots that have no task, because a service is often stopped for a restore. */
  private static Stream<String> writtenWith(ClusterState state, Service service, String name) {
    ServiceSpec spec = state.spec(service.id()).orElseThrow();
    return spec.isJob()
        ? Stream.empty()
        : Stream.concat(Stream.of(name), state.volumes().map(Volume::name))
            .flatMap(volume -> VolumeUse.slotOf(service.id(), spec, volume).stream().boxed())
            .distinct()
            .map(slot ->
                VolumeUse.of(service.id(), spec, spec.mode(), slot).stream()
                    .filter(VolumeUse::pins)
                    .map(VolumeUse::name)
                    .toList())
            .filter(names -> names.contains(name))
            .flatMap(List::stream);
  }

  /** Returns the ID of a companion's restore, given that of the requested volume's restore. */
  public static Id idOf(Id first, String companion) {
    return Id.derive(first, "restore " + companion);
  }

  /** Returns the recorded restores that were started with one of a backup's, including it. */
  public static List<VolumeRestore> of(ScheduledBackup backup, VolumeRestore restore) {
    Id first =
        backup.restores().stream()
            .map(VolumeRestore::id)
            .filter(id -> isCompanion(restore, id))
            .findFirst()
            .orElse(restore.id());
    return backup.restores().stream()
        .filter(it -> it.id().equals(first) || isCompanion(it, first))
        .toList();
  }

  private static boolean isCompanion(VolumeRestore restore, Id first) {
    return restore.id().equals(idOf(first, restore.volume()));
  }

  /** Returns the other restores of a group that are in progress. */
  public static List<VolumeRestore> activeOthers(ClusterState state, VolumeRestore restore) {
    return state
        .backups()
        .filter(backup -> backup.restore(restore.id()).isPresent())
        .flatMap(backup -> of(backup, restore).stream())
        .filter(it -> it.isActive() && !it.id().equals(restore.id()))
        .toList();
  }

  /**
   * Returns the restores that a failure ends, as failed. That is the whole group until all of them
   * are switching. From then on, the others must finish what they have begun.
   */
  public static List<VolumeRestore> fail(
      ScheduledBackup backup, VolumeRestore restore, Reason cause) {
    List<VolumeRestore> group =
        of(backup, restore).stream().filter(VolumeRestore::isActive).toList();
    return (group.stream().anyMatch(VolumeRestore::isCancelable) ? group : List.of(restore))
        .stream().map(it -> it.fail(cause)).toList();
  }
}
