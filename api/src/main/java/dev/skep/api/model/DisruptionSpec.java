package dev.skep.api.model;

import dev.skep.api.value.Immutable;
import java.util.Optional;

/**
 * A service's disruption budget, from {@code x-skep.disruption}.
 *
 * @param maxUnavailable how many members may be unavailable after a voluntary stop; at least 1
 * @param group the name under which services of one stack share the budget, or an empty string
 */
public record DisruptionSpec(int maxUnavailable, String group) {
  public DisruptionSpec {
    group = Immutable.string(group);
  }

  /** Returns a key that identifies a service's group in the cluster, or empty if it has none. */
  public static Optional<String> groupKey(ServiceSpec spec) {
    return Optional.ofNullable(spec.disruption())
        .filter(it -> !it.group.isEmpty())
        .map(it -> Stack.nameIn(spec.labels()) + "/" + it.group);
  }
}
