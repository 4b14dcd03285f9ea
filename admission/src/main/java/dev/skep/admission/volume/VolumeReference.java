package dev.skep.admission.volume;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.api.Id;
import dev.skep.api.engine.SpellingSuggester;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.RemovedStack;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.DataMount;
import dev.skep.api.state.SlotVolumes;
import dev.skep.api.state.TaskData;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.Kind;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.SlotVolumeName;
import dev.skep.api.value.Strings;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Resolves the ways in which a user can name a volume: its name, or {@code SERVICE[.SLOT]:PATH} for
 * the volume that a service mounts at a path. A volume's name cannot contain a colon.
 */
public final class VolumeReference {
  private static final Pattern MOUNT =
      Pattern.compile("(?<service>[^:]+?)(?:\\.(?<slot>[1-9][0-9]{0,8}))?:(?<path>.*)");

  /** Maximum number of suggestions, so that a message stays short. */
  private static final int MAX_SUGGESTIONS = 5;

  private VolumeReference() {}

  /** Returns whether a reference has a service and a path instead of a volume's name. */
  public static boolean isMount(String reference) {
    return MOUNT.matcher(reference).matches();
  }

  /**
   * Returns the name of a volume, which need not exist. The service can also be one of a removed
   * stack that can still be restored.
   *
   * @throws RejectedException if the service has no local volume at the path, or one for each of
   *     several slots
   */
  public static String resolve(ClusterState state, String reference) {
    Matcher parts = MOUNT.matcher(reference);
    if (!parts.matches()) {
      return reference;
    }
    Owner owner = Owner.find(state, parts.group("service"));
    String service = owner.spec().name();
    String path = Strings.normalizePath(parts.group("path"));
    Optional<Integer> slot = Optional.ofNullable(parts.group("slot")).map(Integer::valueOf);
    SortedMap<String, String> volumes = owner.volumesByPath(state, slot.orElse(1));
    String name = volumes.get(path);
    if (name == null) {
      throw new RejectedException(
          new Rejection.NotFound(
              "service %s has no local volume at %s%s"
                  .formatted(
                      service, Strings.oneLine(path), slot.map(it -> " in slot " + it).orElse("")),
              question(volumes.keySet().stream().map(it -> service + ":" + it))));
    } else if (slot.isEmpty()
        && owner.spec().replicas().orElse(1) > 1
        && !name.equals(owner.volumesByPath(state, 2).get(path))) {
      throw Rejection.invalid(
          "each replica of service %1$s has its own volume at %2$s; add the slot, as in %1$s.1:%2$s"
              .formatted(service, path));
    }
    return name;
  }

  /** Returns {@code ; did you mean …?} with the cluster's similar volumes, or an empty string. */
  public static String suggestion(ClusterState state, String name) {
    Stream<String> reported =
        state
            .nodes()
            .flatMap(node -> Stream.ofNullable(node.description().volumes()))
            .flatMap(inventory -> inventory.local().stream());
    List<String> known = Stream.concat(state.volumes().map(Volume::name), reported).toList();
    String similar = suggestion(name, known);
    return !similar.isEmpty() || known.contains(name)
        ? similar
        : question(
            Owner.findActive(state, name).stream()
                .flatMap(owner -> owner.volumesByPath(state, 1).keySet().stream())
                .map(path -> name + ":" + path));
  }

  /**
   * Returns {@code ; did you mean …?} with the similar names among the known ones, or an empty
   * string. Generated names add a prefix and a suffix to the name that a user knows.
   */
  public static String suggestion(String name, Collection<String> known) {
    if (known.contains(name)) {
      return "";
    }
    String longer =
        question(known.stream().filter(it -> ("_" + it + "-").contains("_" + name + "-")));
    return longer.isEmpty() ? SpellingSuggester.suggestion(name, known) : longer;
  }

  private static String question(Stream<String> candidates) {
    List<String> first = candidates.distinct().sorted().limit(MAX_SUGGESTIONS).toList();
    return first.isEmpty() ? "" : "; did you mean '" + String.join("' or '", first) + "'?";
  }

  /** The service of a reference. */
  private record Owner(Id id, ServiceSpec spec) {
    static Owner find(ClusterState state, String service) {
      return findActive(state, service)
          .or(() -> findRemoved(state, service))
          .orElseGet(() -> of(state, ObjectLookup.service(state, service).id()));
    }

    static Optional<Owner> findActive(ClusterState state, String service) {
      return state.serviceByName(service).map(found -> of(state, found.id()));
    }

    private static Owner of(ClusterState state, Id service) {
      return new Owner(service, state.spec(service).orElseThrow());
    }

    private static Optional<Owner> findRemoved(ClusterState state, String service) {
      return state
          .resources(Kind.REMOVED_STACK)
          .map(RemovedStack.class::cast)
          .flatMap(stack -> stack.services().stream().map(spec -> new Owner(stack.id(), spec)))
          .filter(owner -> owner.spec().name().equals(service))
          .findFirst();
    }

    /** Returns the names of the local volumes of a slot, by their paths in the container. */
    SortedMap<String, String> volumesByPath(ClusterState state, int slot) {
      SortedMap<String, String> volumes = new TreeMap<>();
      for (Mount mount : spec.task().container().mounts()) {
        VolumeUse.nameOf(mount, id, spec, slot)
            .ifPresent(name -> volumes.put(Strings.normalizePath(mount.target()), name));
      }
      for (DataMount mount :
          TaskData.of(state, id, spec).kept(DataMount.Storage.ANONYMOUS_VOLUME)) {
        SlotVolumes.current(state, SlotVolumeName.ownerOf(spec.name(), id, SlotKey.numbered(slot)))
            .stream()
            .filter(volume -> SlotVolumes.nameOf(volume).isFor(mount.target()))
            .forEach(volume -> volumes.put(mount.target(), volume.name()));
      }
      return volumes;
    }
  }
}
