package dev.skep.server.dockerapi;

import dev.skep.api.Id;
import dev.skep.api.model.Volume;
import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.server.engineproxy.EngineProxy;
import dev.skep.server.httpclient.BufferedResponse;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Handles {@code /containers/prune}, and keeps the stopped containers through which skep uses a
 * named volume. The engine does not delete a volume that a container refers to, so a subsequent
 * volume prune keeps the data of a task that is drained, being restarted, or being moved.
 *
 * <p>It also keeps the containers of this node's tasks. The agent removes them itself, after it has
 * archived their logs.
 */
record ContainerPrune(DockerRequest request, PruneFilters filters) {
  private static final String NODE_LABEL = "dev.skep.node";
  private static final String TASK_NAME_LABEL = "com.docker.swarm.task.name";
  private static final Set<String> STOPPED = Set.of("created", "exited", "dead");

  static CompletionStage<DockerResponse> handle(DockerRequest request) {
    request.requireEngineAccess();
    EngineProxy.disableIdleTimeout(request.context().request());
    Instant now = InstantSource.system().instant();
    ContainerPrune prune =
        new ContainerPrune(request, PruneFilters.of(request.filters(PruneFilters.KEYS), now));
    return CompletableFuture.supplyAsync(prune::run, Thread::startVirtualThread);
  }

  private DockerResponse run() {
    BufferedResponse containers = send(HttpMethod.GET, "/containers/json?all=true");
    if (!containers.isOk()) {
      return DockerResponse.of(containers);
    }
    Optional<String> node = request.status().node().map(Id::toString);
    // The request is never forwarded, because a task can stop at any moment.
    List<Tree> selected =
        DockerResponse.json(containers).items().stream()
            .filter(container -> isSelected(container) && !holdsVolume(container))
            .filter(container -> node.filter(id -> isTaskOf(id, container)).isEmpty())
            .toList();
    List<String> removed = new ArrayList<>();
    long reclaimed = 0;
    for (Tree container : selected) {
      String id = container.at("Id").text();
      BufferedResponse details = send(HttpMethod.GET, "/containers/" + id + "/json?size=true");
      // The engine rejects the removal of a container that has started in the meantime.
      if (details.isOk() && send(HttpMethod.DELETE, "/containers/" + id).isOk()) {
        removed.add(id);
        Tree size = DockerResponse.json(details).at("SizeRw");
        reclaimed += size.isPresent() ? Math.max(0, size.number()) : 0;
      }
    }
    return DockerResponse.ok(
        new JsonObjectBuilder()
            .put(
                "ContainersDeleted",
                removed.isEmpty() ? Scalar.NULL_VALUE : Tree.ofStrings(removed))
            .put("SpaceReclaimed", Tree.of(reclaimed))
            .build());
  }

  private boolean isSelected(Tree container) {
    return STOPPED.contains(container.at("State").text())
        && filters.matches(
            container.at("Labels").stringMap(),
            Instant.ofEpochSecond(container.at("Created").number()));
  }

  /** The name must match too, because a committed image inherits the labels of a task. */
  private static boolean isTaskOf(String node, Tree container) {
    Map<String, String> labels = container.at("Labels").stringMap();
    return node.equals(labels.get(NODE_LABEL))
        && container.at("Names").strings().contains("/" + labels.get(TASK_NAME_LABEL));
  }

  private static boolean holdsVolume(Tree container) {
    boolean ours =
        container.at("Labels").at(NODE_LABEL).isPresent()
            || container.at("Names").strings().stream()
                .anyMatch(name -> name.startsWith("/" + Volume.HELPER_PREFIX));
    return ours
        && container.at("Mounts").items().stream()
            .filter(mount -> mount.at("Type").text().equals("volume"))
            .anyMatch(mount -> !Volume.isAnonymous(mount.at("Name").text()));
  }

  private BufferedResponse send(HttpMethod method, String uri) {
    return request
        .relay()
        .versionPrefix()
        .thenCompose(
            prefix -> request.relay().sendWithoutTimeout(method, prefix + uri, Buffer.buffer()))
        .toCompletableFuture()
        .join();
  }
}
