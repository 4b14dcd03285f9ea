package dev.skep.server.rest;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.api.Id;
import dev.skep.api.model.Service;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.server.ops.ClusterReader;
import dev.skep.server.ops.logs.ClusterLogs;
import dev.skep.server.ops.logs.LogListing;
import dev.skep.server.ops.logs.LogQuery;
import dev.skep.server.ops.logs.LogSelector;
import dev.skep.server.ops.view.StackViews;
import io.vertx.ext.web.RoutingContext;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The logs that a request names.
 *
 * @param tasks the existing tasks, including those that are later added to a service or stack
 * @param listing the logs of tasks that may no longer exist
 */
record LogTargets(ClusterLogs.Selection tasks, LogListing listing) {
  /** The values of one query parameter, split into the objects that exist and the other names. */
  private record Lookup<T>(List<T> found, Map<String, ApiException> unknown) {
    static <T> Lookup<T> of(RoutingContext request, String parameter, Function<String, T> find) {
      Lookup<T> lookup = new Lookup<>(new ArrayList<>(), new LinkedHashMap<>());
      for (String reference : request.queryParam(parameter)) {
        try {
          lookup.found().add(find.apply(reference));
        } catch (RuntimeException e) {
          ApiException error = ApiErrors.of(e);
          if (reference.isEmpty() || !error.body().code().equals(ErrorResponse.NOT_FOUND)) {
            throw error;
          }
          lookup.unknown().put(reference, error);
        }
      }
      return lookup;
    }

    Set<String> names(Stream<String> ofExisting) {
      return Stream.concat(unknown.keySet().stream(), ofExisting).collect(Collectors.toSet());
    }

    /** Rejects the first unknown name that has no logs. */
    void requireLogs(Predicate<String> hasLogs) {
      unknown.forEach((reference, error) -> {
        if (!hasLogs.test(reference)) {
          throw error;
        }
      });
    }
  }

  /** Resolves the names in a request. The stage fails if one is unknown and has no logs. */
  static CompletionStage<LogTargets> resolve(
      RoutingContext request, ClusterReader reader, ClusterState state, LogQuery query) {
    if (Stream.of("service", "task", "stack").allMatch(it -> request.queryParam(it).isEmpty())) {
      throw ApiException.invalid("specify a service, task or stack, for example ?service=web");
    }
    Lookup<Service> services =
        Lookup.of(request, "service", ref -> ObjectLookup.service(state, ref));
    Lookup<Id> tasks = Lookup.of(request, "task", ref -> ServiceRoutes.task(state, ref).id());
    Lookup<String> stacks =
        Lookup.of(request, "stack", ref -> ObjectLookup.stack(state, ref).meta().name());
    List<Id> serviceIds = services.found().stream().map(Service::id).toList();
    List<Id> taskIds = tasks.found();
    Set<String> allStacks = stacks.names(stacks.found().stream());
    ClusterLogs.Selection selection =
        current ->
            Stream.of(
                    serviceIds.stream().flatMap(current::tasksOfService),
                    taskIds.stream().flatMap(task -> current.task(task).stream()),
                    allStacks.stream().flatMap(stack -> StackViews.tasks(current, stack)))
                .flatMap(Function.identity())
                .distinct();
    // The last lines of thousands of earlier tasks would hide those of the current ones.
    boolean history = !query.isPlainTail();
    // Whether an unknown name has logs must not depend on the time range.
    boolean allExist = Stream.of(services, tasks, stacks).allMatch(it -> it.unknown().isEmpty());
    LogSelector selector =
        new LogSelector(
            history ? allStacks : stacks.unknown().keySet(),
            services.names(
                services.found().stream().filter(_ -> history).map(it -> it.meta().name())),
            tasks.unknown().keySet(),
            query.since().filter(_ -> allExist),
            query.until().filter(_ -> allExist),
            false);
    return reader
        .listLogs(state, selector)
        .thenApply(listing -> {
          Set<String> none = Set.of();
          services.requireLogs(name -> contains(listing, none, Set.of(name), none));
          tasks.requireLogs(name -> contains(listing, none, none, Set.of(name)));
          stacks.requireLogs(name ->
              state.idByName(Kind.REMOVED_STACK, name).isPresent()
                  || state.activeStackNames().contains(name)
                  || contains(listing, Set.of(name), none, none));
          LogSelector inRange =
              new LogSelector(
                  selector.stacks(),
                  selector.services(),
                  selector.tasks(),
                  query.since(),
                  query.until(),
                  false);
          boolean noLines = query.tail().orElse(1) == 0;
          return new LogTargets(
              selection,
              new LogListing(
                  listing.entries().stream()
                      .filter(it -> !noLines && inRange.matches(it.log()))
                      .toList(),
                  listing.gaps()));
        });
  }

  private static boolean contains(
      LogListing listing, Set<String> stacks, Set<String> services, Set<String> tasks) {
    LogSelector selector =
        new LogSelector(stacks, services, tasks, Optional.empty(), Optional.empty(), false);
    return listing.entries().stream().anyMatch(entry -> selector.matches(entry.log()));
  }
}
