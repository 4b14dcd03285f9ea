package dev.skep.controllers.rollback;

import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.Network;
import dev.skep.api.model.Payload;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.model.TaskSpec.NetworkAttachment;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.PreviousSpec;
import dev.skep.api.state.ServiceRoute;
import dev.skep.api.value.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A service's previous spec that can still be deployed. A spec is no longer deployable if another
 * service has taken one of its ports or routes, or if one of its networks, secrets or configs has
 * been deleted.
 *
 * @param spec the previous spec
 * @param dependencies the networks, secrets and configs that the spec refers to, which become
 *     preconditions of the rollback
 */
public record RollbackSpec(ServiceSpec spec, List<Resource> dependencies) {
  public RollbackSpec {
    dependencies = List.copyOf(dependencies);
  }

  static Optional<RollbackSpec> of(ClusterState state, Service service) {
    return PreviousSpec.of(state, service)
        .filter(spec -> portsAreFree(state, service, spec) && routesAreFree(state, service, spec))
        .flatMap(spec ->
            dependencies(state, spec).map(dependencies -> new RollbackSpec(spec, dependencies)));
  }

  private static boolean routesAreFree(ClusterState state, Service service, ServiceSpec spec) {
    return ServiceRoute.of(service.id(), spec)
        .allMatch(
            entry -> entry.findConflict(state.routes(entry.route().host()).stream()).isEmpty());
  }

  private static boolean portsAreFree(ClusterState state, Service service, ServiceSpec spec) {
    return spec.endpoint().ports().stream()
        .filter(port -> port.mode() == PublishMode.INGRESS && port.published() != 0)
        .allMatch(port ->
            state
                .ingressPortOwner(port.protocol(), port.published())
                .map(service.id()::equals)
                .orElse(true));
  }

  /** Returns the objects that the spec refers to, or empty if any of them no longer exists. */
  private static Optional<List<Resource>> dependencies(ClusterState state, ServiceSpec spec) {
    List<Optional<? extends Resource>> found = new ArrayList<>();
    for (NetworkAttachment attachment : spec.task().networks()) {
      if (!Network.PREDEFINED.contains(attachment.network())) {
        found.add(state.networkByName(attachment.network()));
      }
    }
    for (FileReference file : spec.secrets()) {
      found.add(payload(state, Kind.SECRET, file));
    }
    for (FileReference file : spec.task().container().configs()) {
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
