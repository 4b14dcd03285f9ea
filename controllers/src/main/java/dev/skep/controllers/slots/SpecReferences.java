package dev.skep.controllers.slots;

import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.Network;
import dev.skep.api.model.Payload;
import dev.skep.api.model.Resource;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.TaskSpec.NetworkAttachment;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Finds the networks, secrets and configs that an earlier spec needs in order to run again. */
public final class SpecReferences {
  private SpecReferences() {}

  /** Returns the objects that the spec refers to, or empty if any of them no longer exists. */
  public static Optional<List<Resource>> resolve(ClusterState state, ServiceSpec spec) {
    List<Optional<? extends Resource>> found = new ArrayList<>();
    for (NetworkAttachment attachment : spec.task().networks()) {
      if (!Network.PREDEFINED.contains(attachment.network())) {
        found.add(state.networkByName(attachment.network()));
      }
    }
    for (FileReference file : spec.secrets()) {
      found.add(payload(state, Kind.SECRET, file));
    }
    for (FileReference file : spec.configs()) {
      found.add(payload(state, Kind.CONFIG, file));
    }
    return found.stream().allMatch(Optional::isPresent)
        ? Optional.of(found.stream().<Resource>flatMap(Optional::stream).distinct().toList())
        : Optional.empty();
  }

  private static Optional<Payload> payload(ClusterState state, Kind kind, FileReference file) {
    return Optional.ofNullable(file.object())
        .flatMap(id -> state.payload(kind, id))
        .filter(found -> found.version(file.digest()).isPresent());
  }
}
