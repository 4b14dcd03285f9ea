package dev.skep.controllers.gc;

import dev.skep.api.Id;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.RemovedStack;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Service;
import dev.skep.api.model.VolumeCleanup;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.value.Kind;
import dev.skep.api.volume.BackupTargets;
import dev.skep.api.volume.OwnedVolumes;
import dev.skep.api.volume.OwnedVolumes.Copy;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Maintains the records of ended stacks. It exempts a volume from deletion for good once something
 * else uses it, so that the later removal of that user deletes no data. It deletes a record whose
 * volumes are gone, unless it shows a backup why they are gone.
 */
public final class VolumeCleanupGcController
    implements Controller<VolumeCleanupGcController.Scope, List<VolumeCleanupGcController.Entry>> {
  /** Maximum number of records. A volume whose record is dropped is kept. */
  static final int MAX_COUNT = 1_000;

  /** The single reconciliation key of this controller, because the limit covers all records. */
  public enum Scope {
    VOLUME_CLEANUPS
  }

  /**
   * The record of an ended stack.
   *
   * @param pending whether a node reports a volume of the stack that is not exempt yet
   * @param referenced whether a backup's name or pattern refers to the stack, and to no later one
   * @param users the other user of each such volume that has one, sorted by volume name
   */
  public record Entry(
      VolumeCleanup cleanup, boolean pending, boolean referenced, Map<String, String> users) {}

  @Override
  public Stream<Scope> allKeys(ClusterState state, Observations observations) {
    return Stream.of(Scope.VOLUME_CLEANUPS);
  }

  @Override
  public Set<Scope> affectedKeys(Change change, ClusterState state) {
    boolean relevant =
        switch (change.resource()) {
          case VolumeCleanup _, Node _, Service _, RemovedStack _, ScheduledBackup _ -> true;
          case null, default -> false;
        };
    return relevant && state.count(Kind.VOLUME_CLEANUP) > 0
        ? Set.of(Scope.VOLUME_CLEANUPS)
        : Set.of();
  }

  /** Returns the records in the order of their priority: pending, referenced, and then newest. */
  @Override
  public Optional<List<Entry>> observe(ClusterState state, Observations observations, Scope key) {
    if (state.count(Kind.VOLUME_CLEANUP) == 0) {
      return Optional.empty();
    }
    Map<Id, List<Copy>> copies =
        OwnedVolumes.all(state).stream().collect(Collectors.groupingBy(Copy::owner));
    Set<Id> referenced =
        state
            .backups()
            .flatMap(backup -> backup.spec().volumes().stream())
            .flatMap(entry -> BackupTargets.findEndedStack(state, entry).stream())
            .map(VolumeCleanup::id)
            .collect(Collectors.toSet());
    return Optional.of(
        state
            .resources(Kind.VOLUME_CLEANUP)
            .map(it ->
                entryOf(
                    state,
                    (VolumeCleanup) it,
                    copies.getOrDefault(it.id(), List.of()),
                    referenced.contains(it.id())))
            .sorted(
                Comparator.comparing(Entry::pending)
                    .thenComparing(Entry::referenced)
                    .thenComparing(entry -> entry.cleanup().meta().createdAt())
                    .thenComparing(entry -> entry.cleanup().id())
                    .reversed())
            .toList());
  }

  private static Entry entryOf(
      ClusterState state, VolumeCleanup cleanup, List<Copy> copies, boolean referenced) {
    List<String> names =
        copies.stream()
            .map(Copy::name)
            .distinct()
            .filter(name -> !cleanup.kept().contains(name))
            .toList();
    Map<String, String> users = new TreeMap<>();
    for (String name : names) {
      OwnedVolumes.findOtherUser(state, cleanup, name).ifPresent(user -> users.put(name, user));
    }
    return new Entry(cleanup, !names.isEmpty(), referenced, users);
  }

  @Override
  public Plan plan(List<Entry> entries, Instant now) {
    List<Precondition> preconditions = new ArrayList<>();
    List<Mutation> mutations = new ArrayList<>();
    List<Instant> deadlines = new ArrayList<>();
    for (int rank = 0; rank < entries.size(); rank++) {
      Entry entry = entries.get(rank);
      VolumeCleanup cleanup = entry.cleanup();
      Instant deadline = cleanup.meta().createdAt().plus(VolumeCleanup.RETENTION);
      boolean finished = !entry.pending() && !entry.referenced();
      if (rank >= MAX_COUNT || (finished && !now.isBefore(deadline))) {
        mutations.add(new Mutation.Delete(Kind.VOLUME_CLEANUP, cleanup.id()));
      } else if (!entry.users().isEmpty()) {
        preconditions.add(Precondition.unchanged(cleanup));
        mutations.addAll(keep(cleanup, entry.users()));
      } else if (finished) {
        deadlines.add(deadline);
      }
    }
    return Plan.of(preconditions, mutations)
        .withRequeueAt(deadlines.stream().min(Instant::compareTo));
  }

  private List<Mutation> keep(VolumeCleanup cleanup, Map<String, String> users) {
    List<String> kept = Stream.concat(cleanup.kept().stream(), users.keySet().stream()).toList();
    List<Mutation> mutations = new ArrayList<>(List.of(new Mutation.Put(cleanup.withKept(kept))));
    users.forEach((name, user) ->
        mutations.add(
            event(
                cleanup.asStack(),
                EventReason.VOLUME_KEPT,
                "volume %s is kept, because %s uses it".formatted(name, user))));
    return mutations;
  }
}
