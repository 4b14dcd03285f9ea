package dev.skep.admission.diff;

import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.LoopbackPorts;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.SlotVolumes;
import dev.skep.api.volume.OwnedVolumes;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.stream.Stream;

/** Names the routes, published ports and volumes that a change takes away from a service. */
public final class Removals {
  private Removals() {}

  /** Returns the phrases for an update, such as {@code route shop.example.com}. */
  public static List<String> ofUpdate(ClusterState state, ServiceSpec before, ServiceSpec after) {
    List<String> removed = new ArrayList<>(ofService(state, before));
    removed.removeAll(new HashSet<>(ofService(state, after)));
    if (before.standby() != null && after.standby() == null) {
      removed.add("the standby copies of its volumes");
    }
    for (PublishedPort port :
        LoopbackPorts.opened(before.endpoint().ports(), after.endpoint().ports())) {
      removed.add(
          "the restriction of %s to %s (other hosts can then connect)"
              .formatted(describe(port), port.hostIp()));
    }
    return removed;
  }

  /** Returns the phrases for the removal of a whole service. */
  public static List<String> ofService(ClusterState state, ServiceSpec spec) {
    List<String> all = new ArrayList<>();
    spec.routes().forEach(route -> all.add("route " + route.name()));
    spec.endpoint().ports().forEach(port -> all.add(describe(port)));
    for (Mount mount : spec.task().container().mounts()) {
      if (mount.type() == Mount.Type.BIND) {
        all.add("the mount of host path %s at %s".formatted(mount.source(), mount.target()));
      } else if (mount.type() == Mount.Type.VOLUME) {
        all.add(
            mount.source().isEmpty()
                ? "the anonymous volume at " + mount.target()
                : "the mount of volume %s at %s (%s)"
                    .formatted(mount.source(), mount.target(), fateOf(state, spec, mount)));
      }
    }
    return all;
  }

  /** Returns the volumes of a service that keep their data when its stack is removed. */
  public static Stream<String> keptVolumes(ClusterState state, ServiceSpec spec) {
    Stream<String> named =
        spec.task().container().mounts().stream()
            .filter(mount -> mount.type() == Mount.Type.VOLUME && !mount.source().isEmpty())
            .filter(mount -> !mayExpire(state, spec, mount))
            .map(Mount::source);
    return expires(state, spec)
        ? named
        : Stream.concat(
            named, SlotVolumes.ofServiceName(state, spec.name()).stream().map(Volume::name));
  }

  private static boolean expires(ClusterState state, ServiceSpec spec) {
    return state.stackByName(Stack.nameIn(spec.labels())).map(Stack::expiry).isPresent();
  }

  private static boolean mayExpire(ClusterState state, ServiceSpec spec, Mount volume) {
    return expires(state, spec) && OwnedVolumes.findSharing(spec, volume).isEmpty();
  }

  private static String fateOf(ClusterState state, ServiceSpec spec, Mount volume) {
    return mayExpire(state, spec, volume)
        ? "the volume is deleted with the expiring stack, if that stack created it"
        : "the volume keeps its data";
  }

  private static String describe(PublishedPort port) {
    return port.published() == 0
        ? "the published port for container port %d/%s"
            .formatted(port.target(), port.protocol().wireName())
        : "published port %d/%s".formatted(port.published(), port.protocol().wireName());
  }
}
