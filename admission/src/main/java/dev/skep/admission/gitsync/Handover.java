package dev.skep.admission.gitsync;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.api.intent.ObjectName;
import dev.skep.api.model.Access;
import dev.skep.api.model.ApplySet;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.Resource;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Determines which objects move between a source and the other sources, so that moving a stack does
 * not remove it. An object moves when one source no longer declares it and another one does.
 *
 * @param declared the objects in the commit that the source is about to apply
 */
public record Handover(ClusterState state, GitSource source, Set<ObjectName> declared) {
  /**
   * Returns the sources whose current commits are relevant: all others if the commit prunes
   * objects, and otherwise those that own a declared object.
   */
  public List<GitSource> sourcesToConsult() {
    Set<String> owners = Set.copyOf(foreignOwners().values());
    boolean prunes = !pruned().isEmpty();
    return state
        .gitSources()
        .filter(other -> !other.id().equals(source.id()))
        .filter(other -> prunes || (owners.contains(other.spec().set()) && !other.spec().suspend()))
        .toList();
  }

  /**
   * Returns the objects to take from another source, or to leave to one instead of pruning them.
   *
   * @param others the objects in the current commit of each consulted source that could be read
   */
  public Set<ObjectName> transferred(Map<GitSource, Set<ObjectName>> others) {
    Set<ObjectName> transferred = new HashSet<>();
    Map<ObjectName, String> owners = foreignOwners();
    Set<ObjectName> pruned = pruned();
    others.forEach((other, objects) -> {
      owners.forEach((object, set) -> {
        if (set.equals(other.spec().set())
            && !other.spec().suspend()
            && !objects.contains(object)) {
          transferred.add(object);
        }
      });
      Access access = other.spec().access();
      pruned.stream()
          .filter(objects::contains)
          .filter(object -> access.manages(object.kind() == Kind.STACK ? object.name() : ""))
          .forEach(transferred::add);
    });
    return transferred;
  }

  /**
   * Returns an error message for each stack that must not be pruned yet, because it may be moving
   * to a source whose commit cannot be read. That source has the same repository, or is blocked.
   *
   * @param unreadable the consulted sources whose objects are unknown
   */
  public List<String> undecided(List<GitSource> unreadable, Set<ObjectName> transferred) {
    List<GitSource> receivers =
        unreadable.stream()
            .filter(other ->
                other.spec().url().equals(source.spec().url())
                    || other
                        .latest()
                        .filter(it -> it.outcome() == RolloutOutcome.BLOCKED)
                        .isPresent())
            .toList();
    return pruned().stream()
        .filter(object -> object.kind() == Kind.STACK && !transferred.contains(object))
        .flatMap(stack ->
            receivers.stream()
                .filter(other -> other.spec().access().manages(stack.name()))
                .map(other ->
                    ("%s may be moving to Git source %2$s, whose commit cannot be read; see 'skep"
                            + " describe gitsource %2$s', or prune it with 'skep git sync --force %3$s'")
                        .formatted(stack, other.meta().name(), source.meta().name())))
        .sorted()
        .toList();
  }

  /** Returns an error message for each declared object that another apply set keeps. */
  public Map<ObjectName, String> conflicts(Set<ObjectName> transferred) {
    Map<ObjectName, String> conflicts = foreignOwners();
    conflicts.keySet().removeAll(transferred);
    conflicts.replaceAll((object, set) ->
        state
            .gitSources()
            .filter(other -> other.spec().set().equals(set))
            .findFirst()
            .map(other ->
                "%s belongs to Git source %s; remove it from one of the two sources"
                    .formatted(object, other.meta().name()))
            .orElse(
                "%s belongs to apply set %s; to take over that set, add the source with '--set %s'"
                    .formatted(object, set, set)));
    return conflicts;
  }

  /** Returns the declared objects that other apply sets own, with the name of each owner. */
  private Map<ObjectName, String> foreignOwners() {
    Map<ObjectName, String> owners = new TreeMap<>(Comparator.comparing(ObjectName::toString));
    state
        .resources(Kind.SET)
        .filter(set -> !set.meta().name().equals(source.spec().set()))
        .forEach(set ->
            members(set)
                .filter(declared::contains)
                .forEach(object -> owners.put(object, set.meta().name())));
    return owners;
  }

  /** Returns the objects that the commit prunes, unless they move to another source. */
  public Set<ObjectName> pruned() {
    return ObjectLookup.findByName(state, Kind.SET, source.spec().set()).stream()
        .filter(_ -> source.spec().prune())
        .flatMap(this::members)
        .filter(object -> !declared.contains(object))
        .collect(Collectors.toSet());
  }

  /** Returns the objects that a set owns entirely, which excludes nodes and the cluster. */
  private Stream<ObjectName> members(Resource set) {
    return ((ApplySet) set)
        .members().stream()
            .filter(member -> member.fields().isEmpty() && !member.pendingDeletion())
            .flatMap(member -> state.resource(member.kind(), member.object()).stream())
            .map(ObjectName::of);
  }
}
