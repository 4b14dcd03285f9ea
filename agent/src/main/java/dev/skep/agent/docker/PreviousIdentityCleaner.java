package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;
import static java.net.HttpURLConnection.HTTP_NOT_MODIFIED;

import com.github.dockerjava.api.model.Container;
import dev.skep.agent.logs.LogArchive;
import dev.skep.agent.runtime.ContainerHandle;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Id;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes the task containers that this host ran under a previous node ID, for example before it
 * lost its data directory and joined again. No agent manages them, and they would otherwise share
 * their volumes with their replacements. Volumes are never removed, not even anonymous ones.
 */
final class PreviousIdentityCleaner {
  private static final Logger LOG = LoggerFactory.getLogger(PreviousIdentityCleaner.class);

  private final DockerEngine engine;
  private final Id node;
  private final Optional<LogArchive> logs;
  private boolean done;

  PreviousIdentityCleaner(DockerEngine engine, Id node, Optional<LogArchive> logs) {
    this.engine = engine;
    this.logs = logs;
    this.node = node;
  }

  /**
   * Stops and removes the containers, unless an earlier call has succeeded. This method blocks for
   * up to the longest stop grace period.
   *
   * @throws RuntimeFailure.Unavailable if a container may still be running; the caller must retry
   */
  synchronized void ensureRemoved() throws RuntimeFailure {
    if (done) {
      return;
    }
    List<Container> containers =
        engine.query(docker ->
            docker.listContainersCmd().withShowAll(true).withLabelFilter(List.of(Labels.NODE)));
    List<CompletableFuture<Optional<RuntimeFailure>>> removals;
    try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
      removals =
          containers.stream()
              .flatMap(this::previousTask)
              .map(handle -> CompletableFuture.supplyAsync(() -> remove(handle), executor))
              .toList();
    }
    Optional<RuntimeFailure> failure =
        removals.stream().flatMap(removal -> removal.join().stream()).findFirst();
    if (failure.isPresent()) {
      throw failure.get();
    }
    done = true;
  }

  private Stream<ContainerHandle> previousTask(Container container) {
    Map<String, String> labels = orEmpty(container.getLabels());
    return Id.tryParse(labels.getOrDefault(Labels.NODE, ""))
        .filter(owner -> !owner.equals(node))
        .stream()
        .flatMap(owner ->
            orEmpty(container.getNames()).stream()
                .flatMap(name ->
                    Labels.findOwner(DockerRuntime.stripLeadingSlash(name), labels, owner)
                        .stream()));
  }

  /** Returns the failure if the container could not be stopped. */
  private Optional<RuntimeFailure> remove(ContainerHandle handle) {
    int graceSeconds = Math.clamp(handle.stopGracePeriod().toSeconds(), 0, Integer.MAX_VALUE);
    try {
      engine.run(
          docker -> docker.stopContainerCmd(handle.name()).withTimeout(graceSeconds),
          HTTP_NOT_MODIFIED,
          HTTP_NOT_FOUND);
    } catch (RuntimeFailure e) {
      return Optional.of(
          new RuntimeFailure.Unavailable(
              "cannot stop container %s, which belongs to a previous node ID of this host: %s"
                  .formatted(handle.name(), e.message()),
              e));
    }
    try {
      if (logs.isPresent()) {
        engine
            .find(docker -> docker.inspectContainerCmd(handle.name()))
            .ifPresent(
                found -> ContainerLogs.archiveStoppedTask(engine, found, _ -> "", logs.get()));
      }
      engine.run(docker -> docker.removeContainerCmd(handle.name()), HTTP_NOT_FOUND);
      LOG.info(
          "removed container {}, which belonged to a previous node ID of this host; its volumes were kept",
          handle.name());
    } catch (RuntimeFailure e) {
      LOG.warn(
          "cannot remove the stopped container {} of a previous node ID; remove it with docker rm: {}",
          handle.name(),
          e.message());
    }
    return Optional.empty();
  }
}
