package dev.skep.admission.diff;

import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import java.util.ArrayList;
import java.util.List;

/** Names the routes, published ports and volumes that a change takes away from a service. */
public final class Removals {
  private Removals() {}

  /** Returns the phrases for an update, such as {@code route shop.example.com}. */
  public static List<String> ofUpdate(ServiceSpec before, ServiceSpec after) {
    List<String> removed = new ArrayList<>(ofService(before));
    removed.removeAll(ofService(after));
    List<String> open =
        after.endpoint().ports().stream()
            .filter(port -> port.hostIp().isEmpty())
            .map(Removals::describe)
            .toList();
    for (PublishedPort port : before.endpoint().ports()) {
      if (!port.hostIp().isEmpty() && open.contains(describe(port))) {
        removed.add(
            "the restriction of %s to %s (other hosts can then connect)"
                .formatted(describe(port), port.hostIp()));
      }
    }
    return removed;
  }

  /** Returns the phrases for the removal of a whole service. */
  public static List<String> ofService(ServiceSpec spec) {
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
                : "the mount of volume %s at %s (the volume keeps its data)"
                    .formatted(mount.source(), mount.target()));
      }
    }
    return all;
  }

  private static String describe(PublishedPort port) {
    return port.published() == 0
        ? "the published port for container port %d/%s"
            .formatted(port.target(), port.protocol().wireName())
        : "published port %d/%s".formatted(port.published(), port.protocol().wireName());
  }
}
