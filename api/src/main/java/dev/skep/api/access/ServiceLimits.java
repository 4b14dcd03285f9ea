package dev.skep.api.access;

import dev.skep.api.Id;
import dev.skep.api.model.Access;
import dev.skep.api.model.Access.Grant;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.Network;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Route;
import dev.skep.api.model.ServiceRoute;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.StackDependency;
import dev.skep.api.model.TaskSpec.NetworkAttachment;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Finds the settings and references of a service that exceed a deployer's rights.
 *
 * @param written the objects that the request writes, by ID
 */
public record ServiceLimits(ClusterState state, Access access, Map<Id, Resource> written) {
  /** Returns a description of each problem, or an empty list if the deployer may run the spec. */
  public List<String> problems(ServiceSpec spec) {
    List<RequiredGrant> required = new ArrayList<>(HostAccess.of(spec));
    ContainerSpec container = spec.task().container();
    addNetworks(spec, required);
    addFiles(Kind.SECRET, spec.secrets(), required);
    addFiles(Kind.CONFIG, spec.configs(), required);
    for (Mount mount : container.mounts()) {
      if (mount.type() == Mount.Type.VOLUME && !mount.source().isEmpty()) {
        addVolume(spec, mount, required);
      }
    }
    // Such a dependency shows the other stack's errors, and hinders its removal.
    StackDependency.of(spec)
        .map(StackDependency::stack)
        .filter(stack -> !access.manages(stack))
        .distinct()
        .forEach(stack -> required.add(outside(Grant.EXTERNAL_NETWORKS, Kind.STACK, stack)));
    List<String> problems = new ArrayList<>();
    for (RequiredGrant requirement : required) {
      if (!access.has(requirement.grant())) {
        problems.add(requirement.describe());
      }
    }
    for (ServiceSpec.Dependency dependency : spec.dependencies()) {
      if (state.serviceByName(dependency.service()).filter(it -> !manages(it)).isPresent()) {
        problems.add("its dependency " + dependency.service() + " is outside your stacks");
      }
    }
    spec.routes().forEach(route -> checkRoute(spec, route).ifPresent(problems::add));
    return problems;
  }

  /**
   * A route receives the cookies of its host, so a deployer can add one to the host of another
   * stack only if the host is one of the deployer's domains. It also needs a domain to take a host
   * from another stack's wildcard, and to add a wildcard, which takes all unused hosts.
   */
  private Optional<String> checkRoute(ServiceSpec spec, Route route) {
    if (!access.domains().isEmpty()) {
      return access.mayRoute(route.host())
          ? Optional.empty()
          : Optional.of(
              "host %s is not one of your domains (%s)"
                  .formatted(route.host(), String.join(", ", access.domains())));
    }
    List<ServiceRoute> existing = state.routes(route.host());
    boolean isNew =
        existing.stream()
            .noneMatch(other ->
                other.serviceName().equals(spec.name())
                    && other.route().path().equals(route.path()));
    if (!isNew) {
      return Optional.empty();
    } else if (Route.isWildcard(route.host())) {
      return Optional.of(
          "host %s is a wildcard; ask an administrator to add it to your domains"
              .formatted(route.host()));
    }
    String served = existing.isEmpty() ? Route.wildcardOf(route.host()) : route.host();
    boolean isShared =
        state.routes(served).stream()
            .anyMatch(other -> state.service(other.service()).filter(this::manages).isEmpty());
    return isShared
        ? Optional.of(
            "host %s has routes outside your stacks; ask an administrator to add %s to your domains"
                .formatted(served, existing.isEmpty() ? route.host() : "it"))
        : Optional.empty();
  }

  /**
   * A mount without the stack label uses any existing volume with its name, even one that binds a
   * host path. With the label, the node first compares the volume's options and its stack.
   */
  private void addVolume(ServiceSpec spec, Mount mount, List<RequiredGrant> required) {
    String stack = Stack.nameIn(mount.volumeLabels());
    if (stack.isEmpty()) {
      required.add(
          new RequiredGrant(
              Grant.EXTERNAL_VOLUMES,
              "volume %s is external or has no %s label, and"
                  .formatted(mount.source(), Stack.NAMESPACE_LABEL)));
    } else if (!new StackNames(state, access).mayMount(stack, spec, mount)) {
      required.add(outside(Grant.EXTERNAL_VOLUMES, Kind.VOLUME, mount.source()));
    }
  }

  private void addNetworks(ServiceSpec spec, List<RequiredGrant> required) {
    if (spec.task().networks().isEmpty() && !spec.usesIngressNetwork()) {
      required.add(
          new RequiredGrant(
              Grant.EXTERNAL_NETWORKS,
              "the shared bridge network, which a service without networks uses,"));
    }
    for (NetworkAttachment attachment : spec.task().networks()) {
      String name = attachment.network();
      if (!name.equals(Network.HOST)
          && !name.equals(Network.NONE)
          && network(name).filter(this::manages).isEmpty()) {
        required.add(outside(Grant.EXTERNAL_NETWORKS, Kind.NETWORK, name));
      }
    }
  }

  private Optional<Resource> network(String name) {
    return state
        .networkByName(name)
        .map(Resource.class::cast)
        .or(() ->
            written.values().stream()
                .filter(it -> it instanceof Network && it.meta().name().equals(name))
                .findFirst());
  }

  /** Looks up each file by ID, because the name in a reference does not select the content. */
  private void addFiles(Kind kind, List<FileReference> files, List<RequiredGrant> required) {
    for (FileReference file : files) {
      Optional<Resource> payload =
          Optional.ofNullable(file.object())
              .flatMap(
                  id -> state.resource(kind, id).or(() -> Optional.ofNullable(written.get(id))));
      if (payload.filter(this::manages).isEmpty()) {
        required.add(outside(Grant.EXTERNAL_SECRETS, kind, file.name()));
      }
    }
  }

  private boolean manages(Resource resource) {
    return access.manages(Stack.nameIn(resource.meta().labels()));
  }

  private static RequiredGrant outside(Grant grant, Kind kind, String name) {
    return new RequiredGrant(
        grant, kind.displayName() + " " + name + " is outside your stacks and");
  }
}
