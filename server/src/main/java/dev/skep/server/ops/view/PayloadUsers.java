package dev.skep.server.ops.view;

import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.Payload;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The versions of secrets and configs that services and their running tasks use. */
public final class PayloadUsers {
  private final Map<Id, List<Use>> uses = new HashMap<>();

  private record Use(String service, String digest) {}

  private PayloadUsers() {}

  /** Returns an instance without any users, for responses that do not show them. */
  public static PayloadUsers none() {
    return new PayloadUsers();
  }

  /** Finds the users of all secrets and configs in one scan of the services. */
  public static PayloadUsers in(ClusterState state) {
    PayloadUsers users = new PayloadUsers();
    state
        .activeServices()
        .forEach(service -> {
          // The proxy always has the current spec's secrets, so only mounted files count for tasks.
          Stream<FileReference> mounted =
              state
                  .tasksOfService(service.id())
                  .filter(task ->
                      !task.state().isTerminal() && !task.revision().equals(service.revision()))
                  .map(Task::revision)
                  .distinct()
                  .flatMap(revision -> state.serviceRevision(revision).stream())
                  .flatMap(revision -> mounted(revision.spec().task().container()));
          Stream.concat(state.spec(service.id()).orElseThrow().files(), mounted)
              .forEach(file -> users.add(service.meta().name(), file));
        });
    return users;
  }

  private static Stream<FileReference> mounted(ContainerSpec container) {
    return Stream.concat(container.secrets().stream(), container.configs().stream());
  }

  private void add(String service, FileReference file) {
    Id object = file.object();
    if (object != null) {
      uses.computeIfAbsent(object, _ -> new ArrayList<>()).add(new Use(service, file.digest()));
    }
  }

  List<String> all(Payload payload) {
    return names(uses.getOrDefault(payload.id(), List.of()).stream());
  }

  List<String> outdated(Payload payload) {
    String current = payload.versions().getLast().digest();
    return names(
        uses.getOrDefault(payload.id(), List.of()).stream()
            .filter(use -> !use.digest().equals(current)));
  }

  private static List<String> names(Stream<Use> uses) {
    return uses.map(Use::service).distinct().sorted().toList();
  }
}
