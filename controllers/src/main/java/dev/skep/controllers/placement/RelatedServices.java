package dev.skep.controllers.placement;

import dev.skep.api.Id;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.Affinity;
import dev.skep.api.state.ClusterState;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Resolves the {@code with} and {@code apart} entries between services, in both directions. */
public final class RelatedServices {
  private RelatedServices() {}

  /**
   * An entry as one of its two services sees it.
   *
   * @param other the other service, or null if the entry names no service of the same stack
   * @param name the name of the other service
   * @param together true for {@code with}, and false for {@code apart}
   * @param incoming whether the other service's current spec has the entry
   */
  record Link(@Nullable Id other, String name, Affinity entry, boolean together, boolean incoming) {
    boolean isDeclaredBy(ServiceSpec spec) {
      return entries(spec, together).contains(entry);
    }
  }

  /** Returns whether a spec names a service, or another service names it. This check is cheap. */
  public static boolean exist(ClusterState state, ServiceSpec spec) {
    return !entries(spec, true).isEmpty()
        || !entries(spec, false).isEmpty()
        || state.isAffinityTarget(spec.name());
  }

  /** Returns the services to which a rule ties a task. They can include the task's own service. */
  public static List<Id> of(ClusterState state, Task task) {
    return Stream.concat(
            state.serviceRevision(task.revision()).map(it -> it.spec()).stream(),
            state.spec(task.service()).stream())
        .filter(spec -> exist(state, spec))
        .flatMap(spec -> of(state, task.service(), spec).stream())
        .toList();
  }

  /** Returns all services that have a rule or are named by one. */
  public static List<Id> all(ClusterState state) {
    return including(state, state.affinityTargets().flatMap(state::servicesWithAffinityTo));
  }

  /** Returns the given services that are tied to any service, together with those services. */
  public static List<Id> including(ClusterState state, Stream<Service> services) {
    return services
        .map(Service::id)
        .flatMap(id ->
            state.spec(id).filter(spec -> exist(state, spec)).stream()
                .flatMap(spec -> Stream.concat(Stream.of(id), of(state, id, spec).stream())))
        .toList();
  }

  /** Returns the services to which a rule ties the tasks of a spec. */
  public static List<Id> of(ClusterState state, Id service, ServiceSpec spec) {
    return exist(state, spec)
        ? links(state, service, spec).stream()
            .filter(link -> link.entry.isRule())
            .flatMap(link -> Stream.ofNullable(link.other))
            .distinct()
            .toList()
        : List.of();
  }

  /**
   * Returns the services to which a rule or a preference ties a service, which can include itself.
   */
  public static List<Id> includingPreferences(ClusterState state, Id service) {
    return links(state, service, state.spec(service).orElseThrow()).stream()
        .flatMap(link -> Stream.ofNullable(link.other))
        .distinct()
        .toList();
  }

  static List<Link> links(ClusterState state, Id service, ServiceSpec spec) {
    if (!exist(state, spec)) {
      return List.of();
    }
    List<Link> links = new ArrayList<>();
    List<Service> sources =
        state
            .servicesWithAffinityTo(spec.name())
            .filter(other -> !other.id().equals(service) && isInStack(state, other, spec))
            .toList();
    for (boolean together : new boolean[] {true, false}) {
      for (Affinity entry : entries(spec, together)) {
        @Nullable Id other =
            state
                .serviceByName(entry.service())
                .filter(it -> isInStack(state, it, spec))
                .map(Service::id)
                .orElse(null);
        links.add(new Link(other, entry.service(), entry, together, false));
      }
      for (Service source : sources) {
        for (Affinity entry : entries(state.spec(source.id()).orElseThrow(), together)) {
          if (entry.service().equals(spec.name())) {
            links.add(new Link(source.id(), source.meta().name(), entry, together, true));
          }
        }
      }
    }
    return links;
  }

  private static List<Affinity> entries(ServiceSpec spec, boolean together) {
    return together ? spec.task().placement().affinity() : spec.task().placement().antiAffinity();
  }

  /** Admission checks this too, but another stack can take the name of a removed service. */
  private static boolean isInStack(ClusterState state, Service service, ServiceSpec spec) {
    return Objects.equals(
        Stack.nameIn(state.spec(service.id()).orElseThrow().labels()), Stack.nameIn(spec.labels()));
  }
}
