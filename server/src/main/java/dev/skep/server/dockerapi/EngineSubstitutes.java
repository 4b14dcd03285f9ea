package dev.skep.server.dockerapi;

import dev.skep.admission.images.ResolvedImage;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.docker.ListFilters;
import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Tree;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/**
 * Answers the Docker Engine requests that the Docker CLI needs for cluster commands, for a client
 * that may not use the engine. Requests of administrators are forwarded to the engine instead.
 */
final class EngineSubstitutes {
  private static final String LOCAL = "local";

  private EngineSubstitutes() {}

  static List<DockerRoute> routes() {
    return List.of(
        DockerRoute.get(
            "/distribution/(?<" + DockerRoute.REF + ">.+)/json", EngineSubstitutes::resolveImage),
        DockerRoute.read("/volumes", EngineSubstitutes::listVolumes),
        DockerRoute.read("/volumes/{ref}", EngineSubstitutes::inspectVolume),
        DockerRoute.read("/containers/{ref}/json", EngineSubstitutes::rejectInspect),
        DockerRoute.read("/images/{ref}/json", EngineSubstitutes::rejectInspect),
        DockerRoute.read("/plugins/{ref}/json", EngineSubstitutes::rejectInspect));
  }

  private static CompletionStage<DockerResponse> resolveImage(DockerRequest request) {
    return request
        .ops()
        .services()
        .resolveImage(request.imageAuth(request.ref()))
        .thenApply(image -> DockerResponse.ok(distribution(request.ref(), image)));
  }

  private static Tree distribution(String name, ResolvedImage image) {
    if (image.digest().isEmpty()) {
      String reason = image.problem().isEmpty() ? "it is not in a registry" : image.problem();
      throw DockerException.notFound("cannot resolve " + name + " to a digest: " + reason);
    }
    return new JsonObjectBuilder()
        .put("Descriptor", new JsonObjectBuilder().put("digest", Tree.of(image.digest())).build())
        .put(
            "Platforms",
            Tree.of(image.platforms().stream().map(EngineSubstitutes::platform).toList()))
        .build();
  }

  private static Tree platform(String text) {
    String[] parts = text.split("/", 2);
    return new JsonObjectBuilder()
        .put("architecture", Tree.of(parts[1]))
        .put("os", Tree.of(parts[0]))
        .build();
  }

  private static Tree listVolumes(ClusterState state, DockerRequest request) {
    ListFilters filters = request.filters(Set.of("driver", "name"));
    List<Tree> volumes =
        volumeNames(state, request)
            .filter(name ->
                filters.matches("name", name::contains) && filters.matchesExactly("driver", LOCAL))
            .sorted()
            .map(EngineSubstitutes::volume)
            .toList();
    return new JsonObjectBuilder().put("Volumes", Tree.of(volumes)).build();
  }

  private static Tree inspectVolume(ClusterState state, DockerRequest request) {
    if (volumeNames(state, request).noneMatch(request.ref()::equals)) {
      throw DockerException.notFound("get " + request.ref() + ": no such volume");
    }
    return volume(request.ref());
  }

  /** Uses this node's inventory, because the engine's response includes the driver options. */
  private static Stream<String> volumeNames(ClusterState state, DockerRequest request) {
    return request
        .status()
        .node()
        .flatMap(state::node)
        .map(Node::description)
        .map(Node.Description::volumes)
        .stream()
        .flatMap(inventory -> inventory.local().stream());
  }

  private static Tree volume(String name) {
    return new JsonObjectBuilder()
        .put("Name", Tree.of(name))
        .put("Driver", Tree.of(LOCAL))
        .put("Scope", Tree.of(LOCAL))
        .build();
  }

  /**
   * {@code docker inspect} tries each type in turn, and stops at any error other than 404. A
   * request is therefore denied only if it cannot be a step toward an object that the client may
   * read.
   */
  private static Tree rejectInspect(ClusterState state, DockerRequest request) {
    String ref = request.ref();
    boolean isReadable =
        volumeNames(state, request).anyMatch(ref::equals)
            || Stream.of(Kind.SERVICE, Kind.NODE, Kind.NETWORK, Kind.SECRET, Kind.CONFIG, Kind.TASK)
                .flatMap(state::resources)
                .anyMatch(it -> it.meta().name().equals(ref) || it.id().toString().startsWith(ref));
    if (!isReadable) {
      request.requireEngineAccess();
    }
    throw DockerException.notFound(
        "no such object: " + ref + "; containers, images and plugins require the admin role");
  }
}
